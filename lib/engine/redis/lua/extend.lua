--[[
  Gives all keys at least the TTL, if all hold the token. Never shortens or creates a key.

  Input:
    KEYS[1..n]  resources
    last keys   guard markers, unless the guard is off
    ARGV[1]     token; in a takeover, followed by each token that it replaces, after a NUL
    ARGV[2]     TTL, ms
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    0                                    extended
    { index }                            KEYS[index] is missing
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
    { 0, status, ... }                   refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"
--- @include "includes/extend-keys"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

return withMarker(guard, extendKeys(guard, KEYS, 1, #KEYS, ARGV[1], ARGV[2]))
