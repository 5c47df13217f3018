--[[
  The work of extend.lua for keys[first..last]. An index in the result counts from `first`, starting at 1. PEXPIRE,
  unlike SET, works on a server that is out of memory. A key that lost its TTL (PERSIST) gets one. Where PTTL is
  refused the TTL is set as given, so the client must ask for no less than the validity it relies on.
]]
--- @include "guard"
--- @include "find-mismatch"

local function extendKeys(guard, keys, first, last, tokens, ttl)
  local token = string.match(tokens, '%Z*')
  local mismatch = findMismatch(keys, first, last, tokens)
  -- A takeover must not get a key before the holder that has already taken it over can reclaim it.
  if token ~= tokens and guard.graceMs and not (mismatch and mismatch[2]) then return graceReply(guard) end
  if mismatch then return mismatch end
  recordTtl(guard, tonumber(ttl))
  for index = first, last do
    local left = tonumber(redis.pcall('PTTL', keys[index])) or -1
    if token ~= tokens then
      redis.call('SET', keys[index], token, 'PX', string.format('%.0f', math.max(left, tonumber(ttl))))
    elseif left < tonumber(ttl) and redis.pcall('PEXPIRE', keys[index], ttl) ~= 1 then
      redis.call('SET', keys[index], token, 'PX', ttl)
    end
  end
  return 0
end
