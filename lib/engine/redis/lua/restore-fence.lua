--[[
  Gives a high-water mark to a node that has none.

  Input:
    KEYS[1]     high-water mark
    last key    guard marker, unless the guard is off
    ARGV[1]     the value; only higher fences will be issued
    ARGV[2]     unused
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    0                   the node has a mark now
    { 0, status, ... }  refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

redis.call('SET', KEYS[1], string.format('%.0f|%.0f', tonumber(ARGV[1]), tonumber(ARGV[1])), 'NX')
return 0
