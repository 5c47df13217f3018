--[[
  Checks whether the node may vote, and updates its marker. Quarantines a node that may have lost votes, or whose clock
  is wrong. A drained node with a wrong clock loses its receipt, so that it is quarantined when it is undrained.

  Input:
    KEYS[1]     guard marker
    ARGV[1]     "clock" when the clock is wrong, else empty
    ARGV[2]     unused
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    { 0, 'admitted', 0, '', longest TTL }  the node may vote
    { 0, status, ... }                     refused by the guard, see includes/guard.lua
]]
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if ARGV[1] ~= '' and refusal and refusal[2] == 'drained' then
  redis.call('DEL', guardKey(guard, 'drain'))
  return refusal
end
if ARGV[1] ~= '' and (not refusal or refusal[2] == 'quarantined') then
  guard.untilMs, guard.cause = guard.now + quarantineMs(guard.longestTtl), ARGV[1]
  saveMarker(guard)
  return guardReply(guard, 'quarantined', guard.untilMs - guard.now, guard.cause)
end
if refusal then return refusal end
recordTtl(guard, 0)
return withMarker(guard, guardReply(guard, 'admitted', 0, ''))
