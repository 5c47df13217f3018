--[[
  The work of acquire-fenced.lua. `water` caches the high-water mark, so that a batch reads and writes it once. The
  script must call flushHighWater before it returns.
]]
--- @include "fences"
--- @include "guard"
--- @include "inspect-key"
--- @include "restore-expiry"

local function openHighWater(key)
  return { key = key, high = nil, floor = nil, isRead = false, isRaised = false }
end

local function loadHighWater(water)
  if not water.isRead then water.high, water.floor = readHighWater(water.key) end
  water.isRead = true
end

local function flushHighWater(water)
  if water.isRaised then writeHighWater(water.key, water.high, water.floor) end
end

local function findHolder(guard, keys, first, last)
  for index = first, last do
    local kind = keyType(keys[index])
    if kind ~= 'none' then
      restoreExpiry(guard, keys[index], kind)
      return { index - first + 1, describeKey(keys[index], kind) }
    end
  end
  return nil
end

-- The resources are keys[first..last], and their counters follow them. A single key is set without reading it first.
local function acquireFencedKeys(guard, keys, first, last, token, ttl, water, proposed, limit)
  local isSingle, firstCounter, lastCounter = first == last, last + 1, 2 * last - first + 1
  if guard.graceMs then return findHolder(guard, keys, first, last) or graceReply(guard) end
  loadHighWater(water)
  local holder = not isSingle and findHolder(guard, keys, first, last)
  if holder then return holder end
  local fence = nextFence(keys, firstCounter, lastCounter, water.high, water.floor, proposed, limit, guard.now)
  if type(fence) == 'table' then return isSingle and findHolder(guard, keys, first, last) or fence end
  recordTtl(guard, tonumber(ttl))
  local done = isSingle and redis.pcall('SET', keys[first], token, 'PX', ttl, 'NX')
  if not (done and done.ok) then
    holder = isSingle and findHolder(guard, keys, first, last)
    if holder then return holder end
    for index = first, last do redis.call('SET', keys[index], token, 'PX', ttl, 'NX') end
  end
  water.high, water.isRaised = math.max(water.high, fence), true
  writeCounters(keys, firstCounter, lastCounter, fence)
  return fence
end
