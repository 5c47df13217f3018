--[[
  The restart guard decides whether a vote of this node counts, in the same atomic step as the vote. Releases do not use
  it. For the mode auto, see auto-guard.lua. In the modes full and connection, its state is the marker, a string of six
  fields separated by "|":

    runId       run_id of the server that wrote it
    untilMs     end of the quarantine, on the node's clock
    membership  hash of the list of nodes
    longestTtl  longest TTL ever granted, ms
    wasDurable  1 if every write was synced to disk, else 0
    cause       reason for the last change; with "drain" the node has no vote until it is undrained

  A vote counts only if the marker exists, has the server's run_id and the client's membership, and the quarantine is
  over. A node that may have lost votes is quarantined for slightly longer than any lock can live. By then every valid
  lock has won a majority without it. Its fence counters may be lost too, so its high-water mark is deleted until
  restore-fence.lua sets one.

  Input:
    last key  marker; absent when the mode is off
    ARGV[3]   deadline on the node's clock, ms; 0 = none, as for a user who may not run TIME
    ARGV[4]   mode: full (reads INFO), connection (trusts ARGV[5]) or off
    ARGV[5]   run_id that the client knows
    ARGV[6]   hash of the client's membership
    ARGV[7]   longest TTL that the client knows, ms
    ARGV[8]   durable: 1 yes, 0 no, ? not read yet, n not permitted to read

  Reply:
    { 0, 'stale', now, '', 0 }                         the deadline has passed
    { 0, 'quarantined', ms left, cause, longest TTL }  the node may have lost votes
    { 0, 'grace', ms left, '', 0 }                     mode auto: the key is free, but only a reclaim may write it
    { 0, 'drained', 0, '', longest TTL }               an operator drained the node
    { 0, 'unverified', 0, '', longest TTL }            restarted, and durability has not been read again
    { 0, 'config', 0, membership, longest TTL }        the client has another list of nodes
]]
--- @include "auto-guard"
--- @include "clock"

-- Removes the markers from `keys`, and returns the state that the other functions take. Only the modes full and
-- connection have `key`.
local function openGuard(keys, args)
  local key, deadline = args[4] ~= 'off' and table.remove(keys), tonumber(args[3])
  if args[4] == 'auto' or args[4] == 'recheck' then
    local now = deadline > 0 and clockMs(true) or 0
    return { fullKey = key, autoKey = table.remove(keys), deadline = deadline, now = now, mode = args[4], args = args }
  end
  return {
    key = key, deadline = deadline, now = (key or deadline > 0) and clockMs(not key) or 0,
    mode = args[4], clientRunId = args[5], clientMembership = args[6], clientTtl = args[7], durable = args[8],
    -- checkGuard adds the fields of the marker. Listing one reserves room for all.
    runId = nil,
  }
end

local function quarantineMs(ttl) return math.ceil(ttl * 1.01) + 2 end

local function guardReply(guard, status, number, text) return { 0, status, number, text, guard.longestTtl or 0 } end

local function graceReply(guard) return guardReply(guard, 'grace', guard.graceMs, '') end

-- The key `name` with the same prefix as the marker.
local function guardKey(guard, name) return string.sub(guard.key, 1, -5) .. name end

-- The optional parameters replace redis.call and two fields of `guard`.
local function saveMarker(guard, call, longestTtl, wasDurable)
  local marker = string.format('%s|%.0f|%s|%.0f|%s|%s', guard.runId, guard.untilMs, guard.membership,
    longestTtl or guard.longestTtl, wasDurable or guard.wasDurable, guard.cause)
  call = call or redis.call
  call('SET', guard.key, marker)
end

-- Searches for the known run_id first: matching a pattern takes the server as long as producing the text. After a
-- restart, what the client knows about durability no longer applies.
local function readRunId(guard)
  if guard.mode == 'connection' then return guard.clientRunId end
  local info = redis.call('INFO', 'server')
  if string.find(info, 'run_id:' .. guard.clientRunId .. '\r', 1, true) then return guard.clientRunId end
  guard.durable = '?'
  return string.match(info, 'run_id:(%x+)')
end

-- Returns nil if the node may vote, else a refusal. With `cannotGrant`, INFO is skipped when marker and client agree on
-- the run_id, because it costs more than all the rest.
local function checkGuard(guard, cannotGrant)
  if guard.deadline > 0 and guard.now > guard.deadline then return { 0, 'stale', guard.now, '', 0 } end
  if guard.autoKey then
    local full = redis.pcall('GET', guard.fullKey)
    if type(full) == 'string' and string.sub(full, -6) == '|drain' then return guardReply(guard, 'drained', 0, '') end
    guard.isInFullUse = type(full) == 'string'
    checkMarker(guard)
  end
  if not guard.key then return nil end
  guard.runId, guard.untilMs, guard.membership, guard.longestTtl, guard.wasDurable, guard.cause =
    string.match(redis.call('GET', guard.key) or '', '^(%x+)|(%d+)|(%x+)|(%d+)|([01])|(%a+)$')
  local runId = cannotGrant and guard.runId == guard.clientRunId and guard.runId or readRunId(guard)
  local known = tonumber(guard.clientTtl)
  guard.untilMs, guard.longestTtl = tonumber(guard.untilMs or 0), tonumber(guard.longestTtl or 0)
  if not guard.runId then
    guard.runId, guard.membership, guard.longestTtl, guard.wasDurable, guard.cause =
      runId, guard.clientMembership, known, '0', 'missing'
    guard.untilMs = guard.now + quarantineMs(guard.longestTtl)
    redis.call('DEL', guardKey(guard, 'fence'))
    saveMarker(guard)
  elseif guard.runId ~= runId then
    if guard.wasDurable == '1' and guard.durable == '?' then return guardReply(guard, 'unverified', 0, '') end
    guard.runId = runId
    if guard.wasDurable ~= '1' or guard.durable ~= '1' then
      guard.longestTtl, guard.wasDurable = math.max(guard.longestTtl, known), '0'
      guard.cause = guard.cause == 'drain' and 'drained' or 'restarted'
      guard.untilMs = guard.now + quarantineMs(guard.longestTtl)
      redis.call('DEL', guardKey(guard, 'fence'))
    end
    saveMarker(guard)
  end
  if guard.membership ~= guard.clientMembership then return guardReply(guard, 'config', 0, guard.membership) end
  if guard.cause == 'drain' then return guardReply(guard, 'drained', 0, '') end
  if guard.now < guard.untilMs and known > guard.longestTtl then
    guard.untilMs = guard.untilMs + quarantineMs(known) - quarantineMs(guard.longestTtl)
    guard.longestTtl = known
    saveMarker(guard)
  end
  -- The clock was set back.
  if guard.untilMs > guard.now + quarantineMs(guard.longestTtl) then
    guard.untilMs = guard.now + quarantineMs(guard.longestTtl)
    saveMarker(guard)
  end
  if guard.now < guard.untilMs then return guardReply(guard, 'quarantined', guard.untilMs - guard.now, guard.cause) end
  return nil
end

-- Must run before keys with this TTL are written. Changes `guard` only after the write, because a batch continues after
-- an error.
local function recordTtl(guard, ttl)
  if not guard.key then return end
  local verified = (guard.durable == '0' or guard.durable == '1') and guard.durable or guard.wasDurable
  if ttl <= guard.longestTtl and verified == guard.wasDurable then return end
  local must, longest = ttl > guard.longestTtl or verified == '0', math.max(guard.longestTtl, ttl)
  saveMarker(guard, must and redis.call or redis.pcall, longest, verified)
  guard.longestTtl, guard.wasDurable = longest, verified
end
