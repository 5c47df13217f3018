--[[
  Admits the node at once, after an operator has confirmed that no lock can be held now.

  Input:
    KEYS[1]     guard marker
    ARGV[1]     unused
    ARGV[2]     unused
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    { 0, 'admitted', 0, '', longest TTL }  the node may vote
]]
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
local before = string.match(redis.call('GET', guard.key) or '', '^(%x+)|')
guard.runId, guard.untilMs, guard.membership, guard.longestTtl, guard.cause =
  readRunId(guard), 0, guard.clientMembership, tonumber(guard.clientTtl), 'bootstrap'
if before ~= guard.runId and guard.durable ~= '1' then redis.call('DEL', guardKey(guard, 'fence')) end
guard.wasDurable = guard.durable == '1' and '1' or '0'
saveMarker(guard)
return guardReply(guard, 'admitted', 0, '')
