--[[
  Reads the high-water mark, or gives one to a node that has none. In the guard mode auto, it also raises one that may be
  too old. One script does both, so that the reading loads it: a client that gave up while loading it on some nodes would
  leave too few with counters.

  Input:
    KEYS[1]     high-water mark
    last keys   guard markers, unless the guard is off
    ARGV[1]     the value; only higher fences will be issued. Or empty, to read.
    ARGV[2]     ID of an auto marker: the value covers every fence from before that loss. Or empty.
    ARGV[3..8]  restart guard, see includes/guard.lua

  Reply:
    0                   the node has a mark now
    fence               read: the highest ever issued
    -1                  read: the node has no counters
    { 0, status, ... }  refused by the guard, see includes/guard.lua
]]
--- @include "includes/fences"
--- @include "includes/guard"

local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end

local value, high, floor = tonumber(ARGV[1]), readHighWater(KEYS[1])
if not value then return withMarker(guard, high or -1) end
if not high or guard.autoKey then writeHighWater(KEYS[1], math.max(value, high or 0), math.max(value, floor or 0)) end
local marker = guard.autoKey and ARGV[2] ~= '' and parseMarker(redis.call('GET', guard.autoKey))
if marker and marker.id == ARGV[2] then
  marker.hasFences = '1'
  writeMarker(guard.autoKey, marker)
end
return withMarker(guard, 0)
