--[[
  A key's expiry time. PEXPIRETIME would need Redis 7 and another permission.
]]
--- @include "../../../engine/redis/lua/includes/clock"

-- Unix time in milliseconds on the node's clock; -1 without a TTL, -2 without a key. Reads again if the clock moved.
local function expiresAt(key)
  if redis.call('PTTL', key) < 0 then return redis.call('PTTL', key) end
  for attempt = 1, 5 do
    local now = clockMs()
    local remaining = redis.call('PTTL', key)
    if clockMs() == now or attempt == 5 then return now + remaining end
  end
end

local function expiresAtOneOf(key, times)
  -- TIME and PTTL are rounded separately.
  local EXPIRY_TOLERANCE_MS = 1
  local actual = expiresAt(key)
  for time in string.gmatch(times, '[^,]+') do
    if math.abs(actual - tonumber(time)) <= EXPIRY_TOLERANCE_MS then return true end
  end
  return false
end
