--[[
  The guard mode auto: compares the marker with the server, and records a loss, in the same atomic step as the vote.

  Input:
    last two keys  the marker, and that of the mode full, which shows whether the node is in use or drained
    ARGV[4]        auto: there is nothing to check if the marker has the version ARGV[5]; recheck: there may be
    ARGV[5]        version of the marker that the client knows, or empty
    ARGV[6]        what the client knows of the server, separated by "|":
                     flags         r, p, e: always read the run ID, the former ID, the evictions;
                                   x: scripts may not run INFO; b: the same, and the server may have changed unnoticed;
                                   n: no vote has reported the next three fields yet;
                                   y: the server has just started or was a replica, and a missing marker is news
                     runId, formerId, evicted  as in the marker
                     earlierRunId  a run ID that the client saw at this address earlier, or empty
                     earlierId     without a run ID: the marker's ID before the client reconnected, or empty
                     agoMs         how long ago that server was replaced, at least
                     process       random, for the ID that the markers of one vote share
                     nonce         random, for any other ID
                     now           the client's time, in case the server's cannot be read; or empty
    ARGV[7]        serial number of the vote in its process

  Reply, if the marker has another version or something failed:
    { -2, marker or '', now, error or '', 1 if INFO failed, the script's own reply }
]]
--- @include "auto-marker"
--- @include "clock"

-- Updates the marker's facts about the server. Returns whether it did, and the cause of a loss, if they show one.
local function updateFacts(guard, marker, claimed, has)
  local isChanged, cause = false, nil
  local function update(name, section, label, isAlwaysRead, causeOfChange)
    local stored, value = marker[name], nil
    -- A master forgets its former ID some time after its last replica has left.
    local function isNews(text) return text ~= '' and text ~= stored and (text ~= '00000000' or stored == '') end
    if not isAlwaysRead and not isNews(claimed[name]) then return end
    -- On a direct connection, the client's reading is enough to fill an empty field.
    local isKnown = stored == '' and not isAlwaysRead and not has('r')
    local info = not isKnown and not has('x') and not guard.lacksInfo and redis.pcall('INFO', section)
    local _, at = string.find(type(info) == 'string' and info or '', label, 1, true)
    if at then value = string.sub(string.match(info, '^%w*', at + 1), -8) end
    if type(info) == 'table' then guard.lacksInfo = true end
    -- A client's word counts only once. Two clients with different readings would otherwise cause losses without end.
    if not value and (has('n') or stored == '') then value = claimed[name] end
    if not value or not isNews(value) then return end
    marker[name], isChanged = value, true
    if stored ~= '' then cause = cause or causeOfChange end
  end
  update('runId', 'server', 'run_id:', has('r'), 'restarted')
  -- A promoted replica has a new former ID too, which must not count as a second restart later.
  update('formerId', 'replication', 'master_replid2:', has('p') or cause, 'replica')
  update('evicted', 'stats', 'evicted_keys:', has('e'), 'evicted')
  return isChanged, cause
end

-- Sets `guard.graceMs` in the grace period. With `cause`, records that loss in any case.
local function checkMarker(guard, cause)
  local text = redis.pcall('GET', guard.autoKey) or ''
  if type(text) == 'table' then
    guard.report = { -2, '', 0, text.err, 0 }
    return
  end
  local version = guard.args[5]
  local isKnown = version ~= '' and string.sub(text, 1, #version) == version
  if isKnown and guard.mode == 'auto' and not cause then return end

  local claimed, flags, earlierRunId, earlierId, agoMs, process, nonce, clientNow = {}, nil, nil, nil, nil, nil, nil, nil
  flags, claimed.runId, claimed.formerId, claimed.evicted, earlierRunId, earlierId, agoMs, process, nonce, clientNow =
    string.match(guard.args[6], '^(%a*)|(%w*)|(%w*)|(%w*)|(%w*)|(%w*)|(%d+)|(%w+)|(%w+)|(%d*)$')
  local function has(flag) return string.find(flags, flag, 1, true) end
  local now = guard.now > 0 and guard.now or clockMs(true)
  if now == 0 then now = tonumber(clientNow) or guard.deadline end
  local stored = parseMarker(text)
  local marker = stored or parseMarker('0|0|missing|0|0|0|0|0||||0')
  local isChanged, found = updateFacts(guard, marker, claimed, has)
  local sawRestart = earlierRunId ~= '' and marker.runId ~= '' and earlierRunId ~= marker.runId
    or earlierId ~= '' and earlierId ~= marker.id
  local hasEvicted = marker.evicted ~= '' and marker.evicted ~= '0'
  cause = cause or found
  if not stored then
    local isRunIdUnread = claimed.runId == '' or has('b') or has('r') and guard.lacksInfo
    local hasStarted = sawRestart or has('y') or isRunIdUnread or claimed.runId ~= marker.runId
    cause, marker.createdAt = hasStarted and 'started' or hasEvicted and 'evicted' or 'missing', now
  end
  if cause then
    marker[cause == 'missing' and 'flushedAt' or cause == 'evicted' and 'evictedAt' or 'restartedAt'] = now
    if cause == 'restarted' or cause == 'replica' then marker.createdAt = 0 end
    local isShared = not stored and not hasEvicted and not guard.isInFullUse
    marker.id, marker.cause, marker.hasFences, isChanged = (isShared and process or nonce) .. guard.args[7], cause, '0', true
  end
  -- Also when a process that did not see the restart has already replaced the marker, and taken the node for new.
  if sawRestart and tonumber(marker.createdAt) > 0 then
    marker.restartedAt = marker.createdAt
    marker.emptiedAt = math.min(math.max(1, now - agoMs), tonumber(marker.createdAt))
    marker.id, marker.cause, marker.createdAt, isChanged = nonce .. guard.args[7], 'emptied', 0, true
  end
  -- The clock was set back.
  for _, name in ipairs({ 'restartedAt', 'flushedAt', 'evictedAt', 'emptiedAt', 'createdAt' }) do
    if tonumber(marker[name]) > now then marker[name], isChanged = now, true end
  end
  local graceMs = marker.restartedAt + GRACE_PERIOD_MS - now
  guard.graceMs = graceMs > 0 and graceMs or nil
  if isKnown and not (isChanged or guard.lacksInfo) then return end
  local failure = nil
  if isChanged then text, failure = writeMarker(guard.autoKey, marker) end
  guard.report = { -2, text, now, failure or '', guard.lacksInfo and 1 or 0 }
end

-- Every script that checks the guard passes its reply through this.
local function withMarker(guard, reply)
  if not guard.report then return reply end
  guard.report[6] = reply
  return guard.report
end
