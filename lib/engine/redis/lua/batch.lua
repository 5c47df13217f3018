--[[
  Runs many requests in the order in which they were made. The guard is checked once, before the first vote. A request
  that fails does not affect the others. Requests that differ only in keys and tokens form a group, whose arguments are:

    verb      a acquire, f fenced acquire, e extend, h heal, r release, v release of a lock that is still valid
    count     number of requests
    width     resources per request
    ttl       ms
    deadline  on the node's clock, ms; 0 = none
    proposed  only with f: proposed fence
    limit     only with f: highest acceptable fence
    tokens    one per request

  Input:
    KEYS[1..]   per request its resources, then with f their counters
    next key    high-water mark, if any request is fenced
    last keys   guard markers, unless the guard is off
    ARGV[1]     index of the first group in ARGV
    ARGV[2]     1 if any request is fenced
    ARGV[3..8]  restart guard, see includes/guard.lua; with the latest of all deadlines
    then        the groups

  Reply:
    number of requests  every reply was 0; for f, 0 means the proposed fence
    { reply, ... }      per request the reply of its verb's script, or { -1, error message }
]]

-- Releases keys[first..last] with two commands, if each holds its token.
local function deleteIfAllHeld(keys, first, last, tokens, firstToken)
  local values = redis.pcall('MGET', unpack(keys, first, last))
  for offset = 0, last - first do
    if values[offset + 1] ~= tokens[firstToken + offset] then return false end
  end
  return type(redis.pcall('DEL', unpack(keys, first, last))) == 'number'
end

--- @include "includes/guard-keys"

-- The usual batch comes before the other includes: one group with one resource per request. The loop below continues
-- after the keys that were granted here.
local granted, group = 0, tonumber(ARGV[1])
if ARGV[group + 2] == '1' and #ARGV == group + 4 + ARGV[group + 1] then
  local keys, args, call = KEYS, ARGV, redis.pcall
  local size, ttl, deadline = tonumber(args[group + 1]), args[group + 3], args[group + 4]
  if args[group] == 'v' and deleteIfAllHeld(keys, 1, size, args, group + 5) then return size end
  if args[group] == 'a' and countIdleGuardKeys(keys, args) then
    local time = deadline ~= '0' and call('TIME')
    if not time or time[1] and time[1] * 1000 + time[2] / 1000 <= deadline + 0 then
      for index = 1, size do
        local done = call('SET', keys[index], args[group + 4 + index], 'PX', ttl, 'NX')
        if not (done and done.ok) then break end
        granted = index
      end
      if granted == size then return granted end
    end
  end
end

--- @include "includes/guard"
--- @include "includes/inspect-key"
--- @include "includes/restore-expiry"
--- @include "includes/set-if-free"

-- These two run only when needed: defining their functions takes the server as long as ten locks.
local function loadVerbs()
  --- @include "includes/acquire-keys"
  --- @include "includes/extend-keys"
  --- @include "includes/heal-keys"
  --- @include "includes/release-keys"
  local function release(_, keys, first, last, token) return releaseKeys(keys, first, last, token) end
  return { a = acquireKeys, e = extendKeys, h = healKeys, r = release, v = release }
end

local function loadFencing(key)
  --- @include "includes/acquire-fenced-keys"
  --- @include "includes/fenced-fast-path"
  return openHighWater(key),
    { acquire = acquireFencedKeys, setIfFree = setFencedIfFree, readCounters = readCounters, flush = flushHighWater }
end

-- Turns the results of pcall into the reply to one request.
local function toReply(isDone, result)
  if isDone then return result end
  return { -1, type(result) == 'table' and result.err or tostring(result) }
end

local guard = openGuard(KEYS, ARGV)
local verbs, water, fencing, isGuardChecked, guardRefusal
if ARGV[2] == '1' then water, fencing = loadFencing(table.remove(KEYS)) end

-- `key` is an index into KEYS; `group`, `first`, `last` and `token` are indexes into ARGV.
local count, replies, key = granted, {}, granted + 1
while group < #ARGV do
  local verb, width, ttl, deadline = ARGV[group], tonumber(ARGV[group + 2]), ARGV[group + 3], tonumber(ARGV[group + 4])
  local isFenced, isRelease = verb == 'f', verb == 'r' or verb == 'v'
  local keysPerRequest, first, proposed, limit = width, group + 5, nil, nil
  if isFenced then keysPerRequest, first, proposed, limit = 2 * width, group + 7, ARGV[group + 5], ARGV[group + 6] end
  local size = tonumber(ARGV[group + 1])
  local last = first + size - 1

  local refusal = nil
  if not isRelease then
    if not isGuardChecked then isGuardChecked, guardRefusal = true, toReply(pcall(checkGuard, guard)) end
    refusal = deadline > 0 and guard.now > deadline and { 0, 'stale', guard.now, '', 0 } or guardRefusal
  end

  -- Requests for one resource try a fast path. If it does not succeed it has written nothing, and the verb runs in full.
  local isFastRelease = width == 1 and isRelease
  local isFastAcquire = width == 1 and not refusal and not guard.graceMs and (isFenced or verb == 'a')
    and pcall(recordTtl, guard, tonumber(ttl))
  local counters = isFenced and isFastAcquire and fencing.readCounters(water, KEYS, key + 1, key + 2 * size - 1)
  if isFastRelease and verb == 'v' and deleteIfAllHeld(KEYS, key, key + size - 1, ARGV, first) then
    count, key = count + size, key + size
  else
    for token = first + granted, last do
      local reply = refusal
      if counters then
        local counter = counters[token - first + 1]
        reply = fencing.setIfFree(water, guard.now, KEYS[key], ARGV[token], ttl, KEYS[key + 1], counter, proposed, limit)
      elseif isFastAcquire then
        reply = setIfFree(KEYS[key], ARGV[token], ttl) and 0
      elseif isFastRelease then
        reply = holds(KEYS[key], ARGV[token]) and redis.pcall('DEL', KEYS[key]) == 1 and 0
      end
      if not reply then
        if not isFenced then verbs = verbs or loadVerbs() end
        local run = isFenced and fencing.acquire or verbs[verb]
        reply = toReply(pcall(run, guard, KEYS, key, key + width - 1, ARGV[token], ttl, water, proposed, limit))
      end
      count, key = count + 1, key + keysPerRequest
      if reply ~= 0 then replies[count] = reply end
    end
  end
  group = last + 1
end

if water then fencing.flush(water) end
if not next(replies) then return withMarker(guard, count) end
for index = 1, count do replies[index] = replies[index] or 0 end
return withMarker(guard, replies)
