--[[
  Reads when a key expires.

  Input:
    KEYS[1]  key

  Reply:
    time  Unix time in milliseconds on the node's clock
    -1    no TTL
    -2    no such key
]]
--- @include "includes/expiry"

return expiresAt(KEYS[1])
