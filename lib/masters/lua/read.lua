--[[
  Reads keys in one atomic step. They are not in KEYS: the server would refuse the whole call of a read-only user.

  Input:
    ARGV[1]    1 if keys other than strings are expected
    ARGV[2..]  keys

  Reply:
    { content, PTTL, ... }  in the order of the keys, see includes/read-key.lua
]]
--- @include "includes/read-key"

local reader = newReader(ARGV[1] == '1')
local readings = {}
for index = 2, #ARGV do readings[2 * index - 3], readings[2 * index - 2] = readKey(reader, ARGV[index]) end
return readings
