--[[
  A batch's fast path for fenced acquires of one free resource each.
]]
--- @include "acquire-fenced-keys"
--- @include "fences"
--- @include "set-if-free"

-- Reads every second key of keys[first..last] with one command.
local function readCounters(water, keys, first, last)
  loadHighWater(water)
  local names = {}
  for index = first, last, 2 do names[#names + 1] = keys[index] end
  return redis.pcall('MGET', unpack(names))
end

-- Returns 0 for the proposed fence, a higher fence, { -1, error }, or false when nothing was written.
local function setFencedIfFree(water, now, key, token, ttl, counterKey, counter, proposed, limit)
  local high = water.high
  if not high then return false end
  local asked = tonumber(proposed)
  local fence = math.max(asked, fenceAbove(counter, high, water.floor))
  local isTooHigh = fence > tonumber(limit) or now > 0 and fence > (now - EPOCH_MS + AHEAD_MS) * FENCES_PER_MS
  if isTooHigh or not setIfFree(key, token, ttl) then return false end
  water.high, water.isRaised = fence > high and fence or high, true
  local text = fence == asked and proposed or string.format('%.0f', fence)
  local done = redis.pcall('SET', counterKey, text, 'PX', RETENTION_MS)
  if not done.ok then return { -1, done.err } end
  return fence == asked and 0 or fence
end
