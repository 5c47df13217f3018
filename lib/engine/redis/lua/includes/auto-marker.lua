--[[
  The marker of the guard mode auto records a node's losses of keys. The node only keeps the grace period: the client
  decides what a vote is worth, see core/grant.ts. Its fields are separated by "|", and times are on the node's clock, 0
  for never:

    id           new after each loss; one vote gives the same to all markers that it finds missing
    revision     counts the writes; "id|revision|" is the marker's version
    cause        of the last loss: started, emptied, restarted, replica, missing or evicted; ended after a bootstrap
    restartedAt  when a restart was last noticed, which begins the grace period
    flushedAt    the same for a flush
    evictedAt    the same for an eviction
    emptiedAt    when it last restarted without its data, as a process saw
    createdAt    when the marker was found missing; 0 if the node is known to have restarted then or since
    runId        last eight characters of run_id; empty if unknown, as for the next two
    evicted      the same of evicted_keys
    formerId     the same of master_replid2, which a replica gets when it is promoted
    hasFences    1 once its fence counters were restored after the loss
]]

-- As GRACE_PERIOD_MS in core/grant.ts.
local GRACE_PERIOD_MS = 2000

-- Returns nil unless `text` is a marker.
local function parseMarker(text)
  local marker = {}
  marker.id, marker.revision, marker.cause, marker.restartedAt, marker.flushedAt, marker.evictedAt, marker.emptiedAt,
  marker.createdAt, marker.runId, marker.evicted, marker.formerId, marker.hasFences = string.match(
    type(text) == 'string' and text or '', '^(%w+)|(%d+)|(%a+)|(%d+)|(%d+)|(%d+)|(%d+)|(%d+)|(%w*)|(%w*)|(%w*)|([01])')
  return marker.id and marker
end

-- Returns the new text, and the error if it could not be written: a node that is out of memory still extends locks.
local function writeMarker(key, marker)
  local text = string.format('%s|%.0f|%s|%.0f|%.0f|%.0f|%.0f|%.0f|%s|%s|%s|%s', marker.id, marker.revision + 1,
    marker.cause, marker.restartedAt, marker.flushedAt, marker.evictedAt, marker.emptiedAt, marker.createdAt,
    marker.runId, marker.evicted, marker.formerId, marker.hasFences)
  return text, redis.pcall('SET', key, text).err
end
