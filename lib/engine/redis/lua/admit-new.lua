--[[
  Records a first use in the marker of the guard mode auto, unless there was a loss since the client read it.

  Input:
    KEYS[1]  marker
    ARGV[1]  its ID
    ARGV[2]  admission, see includes/auto-marker.lua

  Reply:
    0
]]
--- @include "includes/auto-marker"

local function countNodes(admission) return tonumber(string.match(admission, '^%d+') or 0) end

local marker = parseMarker(redis.call('GET', KEYS[1]))
if marker and marker.id == ARGV[1] and countNodes(marker.admission) < countNodes(ARGV[2]) then
  marker.admission = ARGV[2]
  writeMarker(KEYS[1], marker)
end
return 0
