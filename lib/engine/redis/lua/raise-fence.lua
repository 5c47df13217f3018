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
--- @include "includes/inspect-key"

local count = (#KEYS - 1) / 2
local missing = 0
for index = 1, count do
  local kind = keyType(KEYS[index])
  if kind == 'none' then
    if missing == 0 then missing = index end
  elseif kind ~= 'string' or not holds(KEYS[index], ARGV[1]) then
    return { index, describeKey(KEYS[index], kind) }
  end
end
if missing > 0 then return { missing } end
local high, floor = readHighWater(KEYS[#KEYS])
if not high then return { 0, 'fence', 0, 'lost', 0 } end
local fence = tonumber(ARGV[2])
for index = count + 1, 2 * count do
  writeCounters(KEYS, index, index, math.max(fence, tonumber(redis.call('GET', KEYS[index]) or 0)))
end
writeHighWater(KEYS[#KEYS], math.max(fence, high), floor)
return 0
