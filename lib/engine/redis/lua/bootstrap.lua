--[[
  Ends the quarantine in both kinds of marker, after an operator has confirmed that no lock can be held now. The marker
  of the other mode is not created, and keeps its run ID and its list of nodes.

  Input:
    KEYS        guard markers
    ARGV[1]     unused
    ARGV[2]     unused
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    { 0, 'admitted', 0, '', longest TTL }  the node may vote
]]
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
if guard.autoKey then checkMarker(guard) end
local autoKey = guard.autoKey or guardKey(guard, 'losses')
local marker = parseMarker(redis.pcall('GET', autoKey))
if marker then
  marker.cause, marker.restartedAt, marker.flushedAt, marker.evictedAt, marker.emptiedAt = 'ended', 0, 0, 0, 0
  local text, failure = writeMarker(autoKey, marker)
  if failure then return redis.error_reply(failure) end
  if guard.autoKey then guard.report = { -2, text, clockMs(true), '', 0 } end
end
if guard.autoKey then
  local runId, rest = string.match(redis.call('GET', guard.fullKey) or '', '^(%x+)|%d+|(.*)|%a+$')
  if runId then redis.call('SET', guard.fullKey, runId .. '|0|' .. rest .. '|bootstrap') end
  if not marker then return redis.error_reply(guard.report[4]) end
  return withMarker(guard, guardReply(guard, 'admitted', 0, ''))
end

local before = string.match(redis.call('GET', guard.key) or '', '^(%x+)|')
guard.runId, guard.untilMs, guard.membership, guard.longestTtl, guard.cause =
  readRunId(guard), 0, guard.clientMembership, tonumber(guard.clientTtl), 'bootstrap'
if before ~= guard.runId and guard.durable ~= '1' then redis.call('DEL', guardKey(guard, 'fence')) end
guard.wasDurable = guard.durable == '1' and '1' or '0'
saveMarker(guard)
return guardReply(guard, 'admitted', 0, '')
