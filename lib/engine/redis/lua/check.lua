--[[
  Reads the keys of held locks. Reading them also keeps them from being evicted as idle.

  Input:
    KEYS[1..]   the resources of each lock
    last keys   guard markers, unless the guard is off
    ARGV[1]     index of the first lock in ARGV
    ARGV[2]     unused
    ARGV[3..7]  restart guard, see includes/guard.lua
    then        per lock its token, and its number of resources

  Reply:
    { { reply, ... } }  per lock as in extend.lua
    { 0, status, ... }  refused by the guard, see includes/guard.lua
    READONLY error      the node has become a replica
]]
--- @include "includes/guard"
--- @include "includes/find-mismatch"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

-- Writes nothing, since the marker exists. Unlike INFO, it shows the role to every user.
local denial = guard.autoKey and redis.pcall('SET', guard.autoKey, '', 'NX')
if denial and string.find(denial.err or '', 'READONLY', 1, true) then return denial end

local replies, key = {}, 1
for lock = tonumber(ARGV[1]), #ARGV, 2 do
  local width = tonumber(ARGV[lock + 1])
  replies[#replies + 1] = findMismatch(KEYS, key, key + width - 1, ARGV[lock]) or 0
  key = key + width
end
return withMarker(guard, { replies })
