--[[
  Each resource has a fence counter. The high-water mark, "high|floor", holds the highest fence that the node has issued
  for any resource, and the value with which the node started or was restored. A counter below that floor dates from
  before a loss.

  Reply:
    { 0, 'fence', 0, 'lost', 0 }           the node has no high-water mark
    { 0, 'fence', ms ahead, 'client', 0 }  the fence would exceed the client's limit
    { 0, 'fence', ms ahead, 'node', 0 }    the fence would be too far ahead of the node's clock
]]

-- As in core/fence-clock.ts.
local FENCES_PER_MS, EPOCH_MS, AHEAD_MS = 4096, 1577836800000, 600000
-- An unused counter expires after seven days. The high-water mark replaces it.
local RETENTION_MS = '604800000'

-- Returns high and floor, or nil when the counters were lost or never existed.
local function readHighWater(key)
  local high, floor = string.match(redis.call('GET', key) or '', '^(%d+)|(%d+)$')
  if not high then return nil end
  return tonumber(high), tonumber(floor)
end

local function writeHighWater(key, high, floor)
  redis.call('SET', key, string.format('%.0f|%.0f', high, floor))
end

local function fenceAbove(counter, high, floor)
  return 1 + (counter and math.max(tonumber(counter), floor) or high)
end

-- Returns one fence for the counters keys[first..last], or a refusal. Writes nothing. `now` is 0 when unknown.
local function nextFence(keys, first, last, high, floor, proposed, limit, now)
  if not high then return { 0, 'fence', 0, 'lost', 0 } end
  local fence = tonumber(proposed)
  for index = first, last do fence = math.max(fence, fenceAbove(redis.call('GET', keys[index]), high, floor)) end
  local beyond = fence - tonumber(limit)
  if beyond > 0 then return { 0, 'fence', AHEAD_MS + math.ceil(beyond / FENCES_PER_MS), 'client', 0 } end
  local ahead = math.ceil(fence / FENCES_PER_MS) + EPOCH_MS - now
  if now > 0 and ahead > AHEAD_MS then return { 0, 'fence', ahead, 'node', 0 } end
  return fence
end

local function writeCounters(keys, first, last, fence)
  local text = string.format('%.0f', fence)
  for index = first, last do redis.call('SET', keys[index], text, 'PX', RETENTION_MS) end
end

-- Raises the counters keys[first..last] to `fence`, and the high-water mark if there is one.
local function raiseFence(keys, first, last, highWater, fence)
  for index = first, last do
    writeCounters(keys, index, index, math.max(fence, tonumber(redis.call('GET', keys[index]) or 0)))
  end
  local high, floor = readHighWater(highWater)
  if high then writeHighWater(highWater, math.max(fence, high), floor) end
end
