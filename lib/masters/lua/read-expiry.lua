--[[
  Reads when keys expire.

  Input:
    KEYS[1..]  keys

  Reply, one for each key:
    time  Unix time in milliseconds on the node's clock
    -1    no TTL
    -2    no such key
]]
--- @include "includes/expiry"

-- So few keys are usually read within one millisecond.
local GROUP_SIZE = 16

local times = {}
for first = 1, #KEYS, GROUP_SIZE do
  readExpiries(KEYS, first, math.min(first + GROUP_SIZE - 1, #KEYS), times)
end
return times
