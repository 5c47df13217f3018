--[[
  Reads keys in one atomic step, until CALL_BYTES_MAX have been copied. An optional key is skipped if it is a string
  that is too short for a token.

  Input:
    KEYS[1..]  keys
    ARGV[1]    1 if keys other than strings are expected
    ARGV[2]    one digit per key, 0 if it is optional; empty if none is
    ARGV[3]    1 if a short string is read when it has a TTL
    ARGV[4]    the commands that are not tried, separated by spaces
    ARGV[5]    1 if the elements of a collection that cannot be measured are copied

  Reply:
    { number of keys handled, { further refused command, ... }, index in KEYS, content, PTTL, ... }
    See includes/read-key.lua for the content.
]]
--- @include "includes/read-key"

-- Every token format of a library has at least this length.
local TOKEN_BYTES_MIN, LAST_SHORT_BYTE = 16, '15'
-- Shorter tokens are times, or mix digits and letters: see classifyValue.
local SHORT_TOKEN_BYTES_MIN, TIME_DIGITS = 10, 13
local MIXED, TIME = '%d[%a.]', string.rep('%d', TIME_DIGITS)
local CALL_BYTES_MAX = 128 * 1024
local reader = newReader(ARGV[1] == '1', ARGV[4], ARGV[5] == '1')
local required, readsExpiring = ARGV[2], ARGV[3] == '1'
local tryCall, byte, find, keys = redis.pcall, string.byte, string.find, KEYS
local OPTIONAL = byte('0')

local function isSkipped(key)
  if reader.isMixed and call('TYPE', key).ok ~= 'string' then return false end
  local head = tryCall('GETRANGE', key, '0', LAST_SHORT_BYTE)
  -- Both an error and a missing key have length 0, and readKey reports them.
  local length = #head
  if length == 0 or length == TOKEN_BYTES_MIN then return false end
  if length >= SHORT_TOKEN_BYTES_MIN and (find(head, MIXED) or length >= TIME_DIGITS and find(head, TIME)) then return false end
  return not (readsExpiring and call('PTTL', key) >= 0)
end

local readings, last = { #keys, reader.refused }, 2
for index = 1, #keys do
  if byte(required, index) ~= OPTIONAL or not isSkipped(keys[index]) then
    readings[last + 1] = index
    readings[last + 2], readings[last + 3] = readKey(reader, keys[index])
    last = last + 3
    if reader.copiedBytes > CALL_BYTES_MAX then
      readings[1] = index
      break
    end
  end
end
return readings
