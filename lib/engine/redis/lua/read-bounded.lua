--[[
  Reads a short string. GETRANGE would need a permission that locks do not.

  Input:
    KEYS[1]  any key
    ARGV[1]  maximum length, bytes

  Reply:
    the value; nil if it is missing, longer or of another type
]]

local value = redis.pcall('GET', KEYS[1])
return type(value) == 'string' and #value <= tonumber(ARGV[1]) and value
