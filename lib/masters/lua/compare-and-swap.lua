--[[
  Replaces a value if it is unchanged, and keeps the TTL. Redis 5 has no SET KEEPTTL.

  Input:
    KEYS[1]  key
    ARGV[1]  expected value
    ARGV[2]  replacement
    ARGV[3]  optional: accepted expiry times, comma-separated

  Reply:
    0  replaced
    1  another value or expiry time
    2  no such key
]]
--- @include "../../engine/redis/lua/includes/inspect-key"
--- @include "includes/expiry"

local kind = keyType(KEYS[1])
if kind == 'none' then return 2 end
if kind ~= 'string' or not holds(KEYS[1], ARGV[1]) then return 1 end
if ARGV[3] and not expiresAtOneOf(KEYS[1], ARGV[3]) then return 1 end
local remaining = redis.call('PTTL', KEYS[1])
if remaining < 0 then
  redis.call('SET', KEYS[1], ARGV[2])
else
  redis.call('SET', KEYS[1], ARGV[2], 'PX', math.max(remaining, 1))
end
return 0
