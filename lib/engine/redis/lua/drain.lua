--[[
  Excludes an admitted node from votes, for a planned restart without a quarantine.

  A server writes to disk, or to a replica, in order: a copy that contains the drain also contains every vote before it.
  But the same copy can be restored a second time, after the node was undrained and has voted again. So the drain alone
  proves nothing. It also stores a random receipt, which the draining process knows and uses only once.

  Input:
    KEYS[1]     guard marker
    ARGV[1]     receipt
    ARGV[2]     unused
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    { 0, 'drained', 0, '', longest TTL }  drained
    { 0, status, ... }                    refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
guard.cause = 'drain'
redis.call('SET', guardKey(guard, 'drain'), ARGV[1])
saveMarker(guard)
return guardReply(guard, 'drained', 0, '')
