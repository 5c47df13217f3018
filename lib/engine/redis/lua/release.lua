--[[
  Deletes every key that holds the token.

  Input:
    KEYS[1..n]  resources
    ARGV[1]     token

  Reply:
    0                                    all deleted
    1                                    at least one was missing
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
]]

-- The usual case comes before the include: defining functions takes the server longer than calling them.
if #KEYS == 1 and redis.pcall('GETRANGE', KEYS[1], '0', '64') == ARGV[1] and redis.pcall('DEL', KEYS[1]) == 1 then
  return 0
end

--- @include "includes/release-keys"
return releaseKeys(KEYS, 1, #KEYS, ARGV[1])
