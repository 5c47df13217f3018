--[[
  Reads how long keys have not been used, which does not count as a use of them.

  Input:
    KEYS[1..]  keys

  Reply:
    { idle time in seconds, PTTL, ... }  the idle time of a missing key is -1
]]
local call, keys, times = redis.call, KEYS, {}
for index = 1, #keys do
  times[2 * index - 1] = call('OBJECT', 'IDLETIME', keys[index]) or -1
  times[2 * index] = call('PTTL', keys[index])
end
return times
