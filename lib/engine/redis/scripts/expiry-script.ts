import { script } from "./script";

/** TIME and PTTL are rounded separately, so two readings of one expiry can differ by this much. */
export const EXPIRY_TOLERANCE_MS = 1;

/**
 * expiresAt(key): Unix time in milliseconds on the node's clock; -1 without a TTL, -2 without a key. PEXPIRETIME would need Redis 7 and another
 *   permission. The reading is repeated if the clock moved during it.
 * expiresAtOneOf(key, times): whether that time is in the list.
 */
export const EXPIRY_FUNCTIONS = `
local function clockMs()
  local time = redis.call('TIME')
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
local function expiresAt(key)
  if redis.call('PTTL', key) < 0 then return redis.call('PTTL', key) end
  for attempt = 1, 5 do
    local now = clockMs()
    local remaining = redis.call('PTTL', key)
    if clockMs() == now or attempt == 5 then return now + remaining end
  end
end
local function expiresAtOneOf(key, times)
  local actual = expiresAt(key)
  for _, time in ipairs(times) do
    if math.abs(actual - time) <= ${EXPIRY_TOLERANCE_MS} then return true end
  end
  return false
end
`;

/**
 * Input:  KEYS[1] the key
 * Output: see `expiresAt`
 */
export const READ_EXPIRY = script(`${EXPIRY_FUNCTIONS}return expiresAt(KEYS[1])`);
