--[[
  The work of acquire.lua for keys[first..last]. An index in the result counts from `first`, starting at 1. A single key
  is set without reading it first: that is only needed to report the holder.
]]
--- @include "guard"
--- @include "inspect-key"
--- @include "restore-expiry"
--- @include "set-if-free"

local function acquireKeys(guard, keys, first, last, token, ttl)
  if first == last and not guard.graceMs then
    recordTtl(guard, tonumber(ttl))
    if setIfFree(keys[first], token, ttl) then return 0 end
  end
  for index = first, last do
    local kind = keyType(keys[index])
    if kind ~= 'none' then
      restoreExpiry(guard, keys[index], kind)
      return { index - first + 1, describeKey(keys[index], kind) }
    end
  end
  if guard.graceMs then return graceReply(guard) end
  recordTtl(guard, tonumber(ttl))
  for index = first, last do redis.call('SET', keys[index], token, 'PX', ttl, 'NX') end
  return 0
end
