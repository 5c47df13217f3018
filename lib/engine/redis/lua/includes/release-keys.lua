--[[
  The work of release.lua for keys[first..last]. An index in the result counts from `first`, starting at 1.
]]
--- @include "inspect-key"

local function releaseKeys(keys, first, last, token)
  local gone, other = 0, nil
  for index = first, last do
    if holds(keys[index], token) then
      redis.call('DEL', keys[index])
    else
      local kind = keyType(keys[index])
      if kind == 'none' then
        gone = 1
      elseif not other then
        other = { index - first + 1, describeKey(keys[index], kind) }
      end
    end
  end
  return other or gone
end
