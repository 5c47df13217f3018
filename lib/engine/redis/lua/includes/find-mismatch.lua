--[[
  Compares the keys of a lock with its token. `tokens` may have several, separated by NUL.
]]
--- @include "inspect-key"

local function holdsAny(key, tokens)
  for token in string.gmatch(tokens, '%Z+') do
    if holds(key, token) then return true end
  end
  return false
end

-- Returns nil if each of keys[first..last] holds one of the tokens. Otherwise { index, type, value or nil, PTTL } for a
-- key that holds something else, or { index } for a missing one. The index counts from `first`, starting at 1.
local function findMismatch(keys, first, last, tokens)
  local missing = nil
  for index = first, last do
    if not holdsAny(keys[index], tokens) then
      local kind = keyType(keys[index])
      if kind ~= 'none' then return { index - first + 1, describeKey(keys[index], kind) } end
      missing = missing or { index - first + 1 }
    end
  end
  return missing
end
