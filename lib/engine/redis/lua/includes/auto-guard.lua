--[[
  The guard mode auto: compares the marker with the server, and records a loss, in the same atomic step as the vote.

  Input:
    last two keys  the marker, and that of the mode full, which only shows whether the node is drained
    ARGV[4]        auto: there is nothing to check if the marker has the version ARGV[5]; recheck: there may be
    ARGV[5]        version of the marker that the client knows, or empty
    ARGV[6]        what the client knows of the server, separated by "|":
                     flags        r: always read the run ID; e: always read the evictions; x: scripts may not run INFO;
                                  n: no vote has reported the next three fields yet
                     runId, evicted, formerId  as in the marker
                     formerRunId  a run ID that the client saw at this address earlier, or empty
                     agoMs        how long ago that server was replaced, at least
                     nonce        random, for the marker's ID
                     ttl          longest TTL of this call, or in any node's marker, ms
                     now          the client's time if it could not read the server's, or empty

  Reply, if the marker has another version or something failed:
    { -2, marker or '', now, error or '', 1 if INFO failed, the script's own reply }
]]
--- @include "auto-marker"
--- @include "clock"

-- Updates the marker's facts about the server. Returns whether it did, and the cause of a loss, if they show one.
local function updateFacts(guard, marker, flags, claimed)
  local function has(flag) return string.find(flags, flag, 1, true) end
  local isChanged, cause = false, nil
  local function update(name, section, label, isAlwaysRead, causeOfChange)
    local stored, value = marker[name], nil
    if not isAlwaysRead and (claimed[name] == '' or claimed[name] == stored) then return end
    -- On a direct connection, the client's reading is enough to fill an empty field.
    local isKnown = stored == '' and not isAlwaysRead and not has('r')
    local info = not isKnown and not has('x') and not guard.lacksInfo and redis.pcall('INFO', section)
    local _, at = string.find(type(info) == 'string' and info or '', label, 1, true)
    if at then value = string.sub(string.match(info, '^%w*', at + 1), -8) end
    if type(info) == 'table' then guard.lacksInfo = true end
    -- A client's word counts only once. Two clients with different readings would otherwise cause losses without end.
    if not value and (has('n') or stored == '') then value = claimed[name] end
    if not value or value == '' or value == stored then return end
    marker[name], isChanged = value, true
    if name == 'evicted' and stored ~= '' and tonumber(value) < tonumber(stored) then causeOfChange = 'reset' end
    -- A master forgets its former ID some time after its last replica has left.
    if stored ~= '' and not (name == 'formerId' and value == '00000000') then cause = cause or causeOfChange end
  end
  update('runId', 'server', 'run_id:', has('r'), 'restarted')
  update('evicted', 'stats', 'evicted_keys:', has('e'), 'evicted')
  update('formerId', 'replication', 'master_replid2:', false, 'replica')
  return isChanged, cause
end

local function checkMarker(guard)
  local text = redis.pcall('GET', guard.autoKey) or ''
  if type(text) == 'table' then
    guard.report = { -2, '', 0, text.err, 0 }
    return
  end
  local version = guard.args[5]
  local isKnown = version ~= '' and string.sub(text, 1, #version) == version
  if isKnown and guard.mode == 'auto' then return end

  local claimed, flags, formerRunId, agoMs, nonce, ttl, clientNow = {}, nil, nil, nil, nil, nil, nil
  flags, claimed.runId, claimed.evicted, claimed.formerId, formerRunId, agoMs, nonce, ttl, clientNow =
    string.match(guard.args[6], '^(%a*)|(%w*)|(%w*)|(%w*)|(%w*)|(%d+)|(%w+)|(%d+)|(%d*)$')
  ttl = tonumber(ttl)
  local stored = parseMarker(text)
  local marker = stored or parseMarker('0|0|missing|0|0|0|' .. LONGEST_TTL_MIN .. '||||0|')
  local isChanged, cause = updateFacts(guard, marker, flags, claimed)
  if not stored then cause = 'missing' end
  -- Also when a process that did not see the restart has already replaced the marker, and taken it for a first use.
  local isEmptied = (cause or marker.cause) == 'missing' and formerRunId ~= '' and marker.runId ~= '' and formerRunId ~= marker.runId
  if ttl > tonumber(marker.longestTtl) then marker.longestTtl, isChanged = ttl, true end
  if isKnown and not (isChanged or isEmptied or guard.lacksInfo) then return end

  local now = guard.now > 0 and guard.now or clockMs(true)
  local isOwnClock = now > 0
  if not isOwnClock then now = tonumber(clientNow) or guard.deadline end
  if cause then marker.lostAt, marker.cause, marker.hasFences = now, cause, '0' end
  if cause == 'restarted' or isEmptied then marker.restartedAt = marker.lostAt end
  if isEmptied then marker.cause, marker.emptiedAt = 'emptied', math.min(math.max(1, now - agoMs), marker.lostAt) end
  if cause or isEmptied then marker.id, marker.admission, isChanged = nonce .. now % 1000000, '', true end
  -- The clock was set back.
  for _, name in ipairs({ 'lostAt', 'restartedAt', 'emptiedAt' }) do
    if isOwnClock and tonumber(marker[name]) > now then marker[name], isChanged = now, true end
  end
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
