--[[
  Restores held locks after a restart. Keys that hold the token get at least the TTL. Others are written only in the
  grace period, and only if each is absent, holds a token that the lock replaced, or was handed to a waiter.

  Input:
    KEYS[1..]   per lock its resources, then their hashes of waiters, then their fence counters
    next key    high-water mark
    last keys   guard markers
    ARGV[1]     index of the first lock in ARGV
    ARGV[2]     1 if a key that is not there is the only possible sign of a restart, and begins the grace period
    ARGV[3..7]  restart guard, see includes/guard.lua
    then        per lock: its token, followed by each that it replaced, after a NUL; its number of resources; TTL, ms;
                1 if keys may be written; its fence, or 0

  Reply:
    { { reply, ... } }  per lock as in extend.lua
    { 0, status, ... }  refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"
--- @include "includes/extend-keys"
--- @include "includes/fences"
--- @include "includes/queue"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
local highWater = table.remove(KEYS)

-- Such a key is no vote. It has a waiter's token, for no longer than a hand-over lasts.
local function isHandedOver(key, waiters)
  for _, id in ipairs(redis.call('HKEYS', waiters)) do
    local token, _, life = readWaiter(waiters, id)
    if token and holds(key, token) then return redis.call('PTTL', key) <= tonumber(life) end
  end
  return false
end

local function writeKeys(first, width, tokens, ttl)
  for index = first, first + width - 1 do
    local key = KEYS[index]
    if keyType(key) ~= 'none' and not holdsAny(key, tokens) and not isHandedOver(key, KEYS[index + width]) then return false end
  end
  for index = first, first + width - 1 do redis.call('SET', KEYS[index], string.match(tokens, '%Z*'), 'PX', ttl) end
  return true
end

local replies, key = {}, 1
for lock = tonumber(ARGV[1]), #ARGV, 5 do
  local tokens, width, ttl, fence = ARGV[lock], tonumber(ARGV[lock + 1]), ARGV[lock + 2], tonumber(ARGV[lock + 4])
  local reply = extendKeys(guard, KEYS, key, key + width - 1, string.match(tokens, '%Z*'), ttl)
  if reply ~= 0 and ARGV[lock + 3] == '1' then
    if ARGV[2] == '1' and not guard.graceMs then checkMarker(guard, 'restarted') end
    if guard.graceMs and select(2, pcall(writeKeys, key, width, tokens, ttl)) == true then reply = 0 end
  end
  if reply == 0 and fence > 0 then pcall(raiseFence, KEYS, key + 2 * width, key + 3 * width - 1, highWater, fence) end
  replies[#replies + 1] = reply
  key = key + 3 * width
end
return withMarker(guard, { replies })
