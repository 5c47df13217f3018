--[[
  Reads a key without copying a long value, which may have 500 MB. The bounds of GETRANGE are strings, because
  formatting a number takes Redis as long as finding the key.
]]

local function keyType(key) return redis.call('TYPE', key).ok end

-- Whether the key is a string equal to the token.
local function holds(key, token)
  return redis.pcall('GETRANGE', key, '0', #token < 64 and '64' or #token) == token
end

-- Returns type, value and PTTL. The value is false unless it is a short string.
local function describeKey(key, kind)
  local VALUE_BYTES_MAX, LAST_BYTE = 1024, '1024'
  local value = kind == 'string' and redis.call('GETRANGE', key, '0', LAST_BYTE)
  if value and #value > VALUE_BYTES_MAX then value = false end
  return kind, value, redis.call('PTTL', key)
end
