--[[
  Gives a TTL to another client's key that has none and holds a token in our format: after PERSIST it would block
  forever. Other values are left alone, because their owner is unknown. So is a very long TTL, although a clock that was
  set back could be the cause: it may belong to a client without the guard.
]]
--- @include "guard"

local function restoreExpiry(guard, key, kind)
  if not guard.key or kind ~= 'string' or redis.call('STRLEN', key) ~= 40 then return end
  if not string.match(redis.call('GET', key), '^[0-9a-f]+$') then return end
  if redis.call('PTTL', key) < 0 then redis.call('PEXPIRE', key, quarantineMs(guard.longestTtl)) end
end
