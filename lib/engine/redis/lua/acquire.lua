--[[
  Acquires all resources or none.

  Input:
    KEYS[1..n]  resources
    last key    guard marker, unless the guard is off
    ARGV[1]     token
    ARGV[2]     TTL, ms
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    0                                    granted
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
    { 0, status, ... }                   refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"
--- @include "includes/acquire-keys"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

return acquireKeys(guard, KEYS, 1, #KEYS, ARGV[1], ARGV[2])
