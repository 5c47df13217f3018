--[[
  Reads a key without copying a long value, which may have 500 MB. The bounds of GETRANGE are strings, because
  formatting a number takes Redis as long as finding the key. Where TYPE or GETRANGE is refused, GET is used.
]]

local function keyType(key)
  local kind = redis.pcall('TYPE', key).ok
  if kind then return kind end
  local value = redis.pcall('GET', key)
  return not value and 'none' or type(value) == 'string' and 'string' or 'unknown'
end

-- Whether the key is a string equal to the token.
local function holds(key, token)
  local value = redis.pcall('GETRANGE', key, '0', #token < 64 and '64' or #token)
  return value == token or type(value) == 'table' and redis.pcall('GET', key) == token
end

-- Returns type, value and PTTL (-2 if refused). The value is false unless it is a short string.
local function describeKey(key, kind)
  local VALUE_BYTES_MAX, LAST_BYTE = 1024, '1024'
  local value = kind == 'string' and redis.pcall('GETRANGE', key, '0', LAST_BYTE)
  if type(value) == 'table' then value = redis.call('GET', key) end
  if value and #value > VALUE_BYTES_MAX then value = false end
  return kind, value, tonumber(redis.pcall('PTTL', key)) or -2
end
