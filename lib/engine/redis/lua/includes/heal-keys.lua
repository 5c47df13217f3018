--[[
  The work of heal.lua for keys[first..last]. An index in the result counts from `first`, starting at 1.
]]
--- @include "guard"
--- @include "inspect-key"

local function healKeys(guard, keys, first, last, token, ttl)
  for index = first, last do
    local kind = keyType(keys[index])
    if kind ~= 'none' and (kind ~= 'string' or not holds(keys[index], token)) then
      return { index - first + 1, describeKey(keys[index], kind) }
    end
  end
  recordTtl(guard, tonumber(ttl))
  for index = first, last do redis.call('SET', keys[index], token, 'PX', ttl, 'NX') end
  return 0
end
