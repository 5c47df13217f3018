--[[
  Acquires a fair lock. The waiter joins the queue. It gets the key if it is first in the queue, and the key is free or
  was handed to it.

  Input:
    KEYS[1]     resource
    KEYS[2]     only if fenced: its counter
    KEYS[3]     only if fenced: high-water mark
    next key    queue
    next key    waiters
    last keys   guard markers, unless the guard is off
    ARGV[1]     token
    ARGV[2]     TTL, ms
    ARGV[3..8]  restart guard, see includes/guard.lua
    ARGV[9]     only if fenced: proposed fence
    ARGV[10]    only if fenced: highest acceptable fence
    next        waiter ID
    next        start of the wait, ms, or empty
    next        round
    next        how long the waiter counts as alive, ms
    next        TTL of a key handed to it, ms

  Reply:
    0, or the fence                                 granted
    { 1, type, value or nil, PTTL, waiters ahead }  queued
    { 0, 'fence', ... }                             no fence can be issued, see includes/fences.lua
    { 0, status, ... }                              refused by the guard, see includes/guard.lua
    error                                           the queue is full, or a later round has already run
]]
--- @include "includes/clock"
--- @include "includes/guard"
--- @include "includes/inspect-key"
--- @include "includes/queue"
--- @include "includes/restore-expiry"

local QUEUE_MAX = 1000
-- Dead waiters are removed from the hash when it has this many more entries than twice the queue.
local SWEEP_BEYOND = 64

local guard = openGuard(KEYS, ARGV)
local waiters, queue = table.remove(KEYS), table.remove(KEYS)
local resource, isFenced = KEYS[1], #KEYS > 1
local life, alive, round, since = table.remove(ARGV), tonumber(table.remove(ARGV)), table.remove(ARGV), table.remove(ARGV)
local id = table.remove(ARGV)

local own, _, _, last = readWaiter(waiters, id)
local kind = keyType(resource)
local isOwn = own and kind == 'string' and holds(resource, own)
local refusal = checkGuard(guard, kind ~= 'none' and not isOwn)
if refusal then return refusal end
if guard.graceMs and (kind == 'none' or isOwn) then return withMarker(guard, graceReply(guard)) end

if last and tonumber(last) > tonumber(round) then return redis.error_reply('ERR an older acquire of this waiter') end
local now = guard.now > 0 and guard.now or clockMs()
local score = redis.call('ZSCORE', queue, id)
local size = redis.call('ZCARD', queue)
if size >= QUEUE_MAX and not score then return redis.error_reply('ERR too many waiters') end
if kind ~= 'none' and not isOwn then restoreExpiry(guard, resource, kind) end
redis.call('HSET', waiters, id, string.format('%s|%.0f|%s|%s', ARGV[1], now + alive, life, round))
redis.call('ZADD', queue, since ~= '' and since or score or now, id)
for _, key in ipairs({ queue, waiters }) do
  if redis.call('PTTL', key) < alive then redis.call('PEXPIRE', key, 2 * alive) end
end
if redis.call('HLEN', waiters) > 2 * size + SWEEP_BEYOND then
  for _, other in ipairs(redis.call('HKEYS', waiters)) do
    local _, aliveUntil = readWaiter(waiters, other)
    if not redis.call('ZSCORE', queue, other) and tonumber(aliveUntil or 0) < now then redis.call('HDEL', waiters, other) end
  end
end

if kind == 'none' or isOwn then
  local head = firstLiveWaiter(queue, waiters, now)
  if head == id then
    local fence = 0
    if isFenced then
      --- @include "includes/fences"
      local high, floor = readHighWater(KEYS[3])
      fence = nextFence(KEYS, 2, 2, high, floor, ARGV[#ARGV - 1], ARGV[#ARGV], guard.now)
      if type(fence) == 'table' then return withMarker(guard, fence) end
      recordTtl(guard, tonumber(ARGV[2]))
      redis.call('ZREM', queue, id)
      writeCounters(KEYS, 2, 2, fence)
      writeHighWater(KEYS[3], math.max(high, fence), floor)
    else
      recordTtl(guard, tonumber(ARGV[2]))
      redis.call('ZREM', queue, id)
    end
    redis.call('SET', resource, ARGV[1], 'PX', ARGV[2])
    return withMarker(guard, fence)
  end
  handOver(resource, queue, waiters, head)
  kind = keyType(resource)
end
local answer = { 1, describeKey(resource, kind) }
answer[5] = redis.call('ZRANK', queue, id) or 0
return withMarker(guard, answer)
