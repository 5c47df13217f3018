--[[
  A key's expiry time. PEXPIRETIME would need Redis 7 and another permission.
]]
--- @include "../../../engine/redis/lua/includes/clock"

-- Stores in `times` when each key from `first` to `last` expires: Unix time in milliseconds on the node's clock, -1
-- without a TTL, -2 without a key. A TTL counts only between two equal readings of the clock, which may be refused.
local function readExpiries(keys, first, last, times)
  local now = clockMs(true)
  for attempt = 1, 5 do
    local hasTtl = false
    for index = first, last do
      local remaining = redis.call('PTTL', keys[index])
      hasTtl = hasTtl or remaining >= 0
      times[index] = remaining < 0 and remaining or now + remaining
    end
    if not hasTtl then break end
    local before = now
    now = clockMs()
    if now == before then break end
  end
  return times
end

local function expiresAtOneOf(key, times)
  -- TIME and PTTL are rounded separately.
  local EXPIRY_TOLERANCE_MS = 1
  local actual = readExpiries({ key }, 1, 1, {})[1]
  for time in string.gmatch(times, '[^,]+') do
    if math.abs(actual - tonumber(time)) <= EXPIRY_TOLERANCE_MS then return true end
  end
  return false
end
