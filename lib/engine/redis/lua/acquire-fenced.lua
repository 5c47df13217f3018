--[[
  Acquires all resources or none, with one fence that is higher than any this node has issued for one of them.

  Input:
    KEYS[1..n]     resources
    KEYS[n+1..2n]  their fence counters
    KEYS[2n+1]     high-water mark
    last keys      guard markers, unless the guard is off
    ARGV[1]        token
    ARGV[2]        TTL, ms
    ARGV[3..8]     restart guard, see includes/guard.lua
    ARGV[9]        proposed fence
    ARGV[10]       highest acceptable fence

  Reply:
    fence                                granted
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
    { 0, 'fence', ... }                  no fence can be issued, see includes/fences.lua
    { 0, status, ... }                   refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"
--- @include "includes/acquire-fenced-keys"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

local water = openHighWater(table.remove(KEYS))
local reply = acquireFencedKeys(guard, KEYS, 1, #KEYS / 2, ARGV[1], ARGV[2], water, ARGV[#ARGV - 1], ARGV[#ARGV])
flushHighWater(water)
return withMarker(guard, reply)
