--[[
  Restores the missing keys of a lock, unless one key holds something else. The TTL is the remaining validity.

  Input:
    KEYS[1..n]  resources
    last keys   guard markers, unless the guard is off
    ARGV[1]     token
    ARGV[2]     TTL, ms
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    0                                    healed
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
    { 0, status, ... }                   refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"
--- @include "includes/heal-keys"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

return withMarker(guard, healKeys(guard, KEYS, 1, #KEYS, ARGV[1], ARGV[2]))
