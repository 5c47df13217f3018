--[[
  The marker of the guard mode auto records a node's last loss of keys. It refuses nothing: the client decides what a
  vote is worth, see core/grant.ts. Its fields are separated by "|", and times are on the node's clock, 0 for never:

    id           random, and new after each loss
    revision     counts the writes; "id|revision|" is the marker's version
    cause        of the last loss: missing, emptied, restarted, evicted, reset or replica; ended after a bootstrap
    lostAt       when that loss was found
    restartedAt  when a change of the run ID was last found
    emptiedAt    when it last restarted without its data
    longestTtl   longest TTL requested, ms
    runId        last eight characters of run_id; empty if unknown, as for the next two
    evicted      the same of evicted_keys
    formerId     the same of master_replid2, which a replica gets when it is promoted
    hasFences    1 once its fence counters were restored after the loss
    admission    after a first use: the client's number of nodes, then the IDs of the markers that it read
]]

-- As GUARDED_TTL_MS in core/options.ts.
local LONGEST_TTL_MIN = 60000

-- Returns nil unless `text` is a marker.
local function parseMarker(text)
  local marker = {}
  marker.id, marker.revision, marker.cause, marker.lostAt, marker.restartedAt, marker.emptiedAt, marker.longestTtl,
  marker.runId, marker.evicted, marker.formerId, marker.hasFences, marker.admission = string.match(
    type(text) == 'string' and text or '', '^(%w+)|(%d+)|(%a+)|(%d+)|(%d+)|(%d+)|(%d+)|(%w*)|(%w*)|(%w*)|([01])|([%w,]*)')
  return marker.id and marker
end

-- Returns the new text, and the error if it could not be written: a node that is out of memory still extends locks.
local function writeMarker(key, marker)
  local text = string.format('%s|%.0f|%s|%.0f|%.0f|%.0f|%.0f|%s|%s|%s|%s|%s', marker.id, marker.revision + 1,
    marker.cause, marker.lostAt, marker.restartedAt, marker.emptiedAt, marker.longestTtl, marker.runId, marker.evicted,
    marker.formerId, marker.hasFences, marker.admission)
  return text, redis.pcall('SET', key, text).err
end
