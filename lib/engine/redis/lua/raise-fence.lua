--[[
  Raises the counters if the keys still hold the token. Needs no guard: a node that lost its votes has lost these keys
  too.

  Input:
    KEYS[1..n]     resources
    KEYS[n+1..2n]  their fence counters
    KEYS[2n+1]     high-water mark
    ARGV[1]        token
    ARGV[2]        fence

  Reply:
    0                                    raised
    { index }                            KEYS[index] is missing
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
    { 0, 'fence', ... }                  no fence can be issued, see includes/fences.lua
]]
--- @include "includes/fences"
--- @include "includes/find-mismatch"

local count = (#KEYS - 1) / 2
local mismatch = findMismatch(KEYS, 1, count, ARGV[1])
if mismatch then return mismatch end
if not readHighWater(KEYS[#KEYS]) then return { 0, 'fence', 0, 'lost', 0 } end
raiseFence(KEYS, count + 1, 2 * count, KEYS[#KEYS], tonumber(ARGV[2]))
return 0
