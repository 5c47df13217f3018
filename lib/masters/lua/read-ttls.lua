--[[
  Reads the TTLs of keys, which does not count as a use of them.

  Input:
    KEYS[1..]  keys

  Reply:
    { PTTL, ... }
]]
local call, keys, ttls = redis.call, KEYS, {}
for index = 1, #keys do ttls[index] = call('PTTL', keys[index]) end
return ttls
