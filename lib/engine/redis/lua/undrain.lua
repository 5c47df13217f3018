--[[
  Lets a drained node vote again: at once with the receipt of drain.lua, otherwise after a quarantine.

  Input:
    KEYS[1]     guard marker
    ARGV[1]     receipt, or empty
    ARGV[2]     unused
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    { 0, 'admitted', 0, '', longest TTL }  the node may vote
    { 0, status, ... }                     refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if not refusal then return guardReply(guard, 'admitted', 0, '') end
local isDrained = refusal[2] == 'drained'
if not isDrained and not (refusal[2] == 'quarantined' and guard.cause == 'drained') then return refusal end
local isOwn = ARGV[1] ~= '' and redis.call('GET', guardKey(guard, 'drain')) == ARGV[1]
redis.call('DEL', guardKey(guard, 'drain'))
if isOwn then
  guard.untilMs, guard.cause = 0, 'undrained'
elseif isDrained then
  guard.untilMs, guard.cause = guard.now + quarantineMs(guard.longestTtl), 'drained'
end
saveMarker(guard)
if guard.now < guard.untilMs then return guardReply(guard, 'quarantined', guard.untilMs - guard.now, guard.cause) end
return guardReply(guard, 'admitted', 0, '')
