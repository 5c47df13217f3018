--[[
  The work of extend.lua for keys[first..last]. An index in the result counts from `first`, starting at 1. PEXPIRE,
  unlike SET, works on a server that is out of memory. A key that lost its TTL (PERSIST) gets one. Where PTTL is
  refused the TTL is set as given, so the client must ask for no less than the validity it relies on.
]]
--- @include "guard"
--- @include "inspect-key"

local function holdsAny(key, tokens)
  for token in string.gmatch(tokens, '%Z+') do
    if holds(key, token) then return true end
  end
  return false
end

local function extendKeys(guard, keys, first, last, tokens, ttl)
  local token, missing = string.match(tokens, '%Z*'), 0
  for index = first, last do
    local kind = keyType(keys[index])
    if kind == 'none' then
      if missing == 0 then missing = index - first + 1 end
    elseif kind ~= 'string' or not holdsAny(keys[index], tokens) then
      return { index - first + 1, describeKey(keys[index], kind) }
    end
  end
  if missing > 0 then return { missing } end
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
