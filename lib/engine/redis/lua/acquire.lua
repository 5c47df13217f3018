--[[
  Acquires all resources or none.

  Input:
    KEYS[1..n]  resources
    last keys   guard markers, unless the guard is off
    ARGV[1]     token
    ARGV[2]     TTL, ms
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    0                                    granted
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
    { 0, status, ... }                   refused by the guard, see includes/guard.lua
]]

--- @include "includes/guard-keys"

-- The usual case comes before the other includes: defining functions takes the server longer than calling them.
if #KEYS <= 3 and countIdleGuardKeys(KEYS, ARGV) == #KEYS - 1 then
  local time = ARGV[3] ~= '0' and redis.pcall('TIME')
  if not time or time[1] and time[1] * 1000 + time[2] / 1000 <= ARGV[3] + 0 then
    local done = redis.pcall('SET', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX')
    if done and done.ok then return 0 end
  end
end

--- @include "includes/guard"
--- @include "includes/acquire-keys"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

return withMarker(guard, acquireKeys(guard, KEYS, 1, #KEYS, ARGV[1], ARGV[2]))
