--[[
  Reads the high-water mark.

  Input:
    KEYS[1]     high-water mark
    last keys   guard markers, unless the guard is off
    ARGV[1..2]  unused
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    fence               the highest ever issued
    -1                  the node has no counters
    { 0, status, ... }  refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

local high = string.match(redis.call('GET', KEYS[1]) or '', '^(%d+)|%d+$')
return withMarker(guard, high and tonumber(high) or -1)
