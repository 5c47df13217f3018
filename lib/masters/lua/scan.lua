--[[
  One step of SCAN that also reads the keys found.

  Input:
    ARGV[1]    1 if keys other than strings are expected
    ARGV[2]    cursor
    ARGV[3]    pattern
    ARGV[4]    count
    ARGV[5..]  prefixes of the keys to read; none = all

  Reply:
    { cursor, key, content, PTTL, ... }  see includes/read-key.lua
]]
--- @include "includes/read-key"

local reader = newReader(ARGV[1] == '1')
local step = call('SCAN', ARGV[2], 'MATCH', ARGV[3], 'COUNT', ARGV[4])
local takesAll = #ARGV == 4
local function isWanted(key)
  for index = 5, #ARGV do
    if string.sub(key, 1, #ARGV[index]) == ARGV[index] then return true end
  end
  return false
end
local readings, last = { step[1] }, 1
for _, key in ipairs(step[2]) do
  if takesAll or isWanted(key) then
    readings[last + 1] = key
    readings[last + 2], readings[last + 3] = readKey(reader, key)
    last = last + 3
  end
end
return readings
