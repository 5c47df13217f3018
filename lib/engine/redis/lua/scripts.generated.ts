// Generated from the .lua files by `npm run lua`. Do not edit.
import { script } from "../scripts/script";

const AUTO_MARKER_0 = `local GRACE_PERIOD_MS = 2000
local function parseMarker(text)
  local marker = {}
  marker.id, marker.revision, marker.cause, marker.restartedAt, marker.flushedAt, marker.evictedAt, marker.emptiedAt,
  marker.createdAt, marker.runId, marker.evicted, marker.formerId, marker.hasFences = string.match(
    type(text) == 'string' and text or '', '^(%w+)|(%d+)|(%a+)|(%d+)|(%d+)|(%d+)|(%d+)|(%d+)|(%w*)|(%w*)|(%w*)|([01])')
  return marker.id and marker
end
local function writeMarker(key, marker)
  local text = string.format('%s|%.0f|%s|%.0f|%.0f|%.0f|%.0f|%.0f|%s|%s|%s|%s', marker.id, marker.revision + 1,
    marker.cause, marker.restartedAt, marker.flushedAt, marker.evictedAt, marker.emptiedAt, marker.createdAt,
    marker.runId, marker.evicted, marker.formerId, marker.hasFences)
  return text, redis.pcall('SET', key, text).err
end`;

const CLOCK_1 = `local function clockMs(isOptional)
  local time = (isOptional and redis.pcall or redis.call)('TIME')
  if time.err then return 0 end
  return time[1] * 1000 + math.floor(time[2] / 1000)
end`;

const AUTO_GUARD_2 = `local function updateFacts(guard, marker, claimed, has)
  local isChanged, cause = false, nil
  local function update(name, section, label, isAlwaysRead, causeOfChange)
    local stored, value = marker[name], nil
    local function isNews(text) return text ~= '' and text ~= stored and (text ~= '00000000' or stored == '') end
    if not isAlwaysRead and not isNews(claimed[name]) then return end
    local isKnown = stored == '' and not isAlwaysRead and not has('r')
    local info = not isKnown and not has('x') and not guard.lacksInfo and redis.pcall('INFO', section)
    local _, at = string.find(type(info) == 'string' and info or '', label, 1, true)
    if at then value = string.sub(string.match(info, '^%w*', at + 1), -8) end
    if type(info) == 'table' then guard.lacksInfo = true end
    if not value and (has('n') or stored == '') then value = claimed[name] end
    if not value or not isNews(value) then return end
    marker[name], isChanged = value, true
    if stored ~= '' then cause = cause or causeOfChange end
  end
  update('runId', 'server', 'run_id:', has('r'), 'restarted')
  update('formerId', 'replication', 'master_replid2:', has('p') or cause, 'replica')
  update('evicted', 'stats', 'evicted_keys:', has('e'), 'evicted')
  return isChanged, cause
end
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
  if sawRestart and tonumber(marker.createdAt) > 0 then
    marker.restartedAt = marker.createdAt
    marker.emptiedAt = math.min(math.max(1, now - agoMs), tonumber(marker.createdAt))
    marker.id, marker.cause, marker.createdAt, isChanged = nonce .. guard.args[7], 'emptied', 0, true
  end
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
local function withMarker(guard, reply)
  if not guard.report then return reply end
  guard.report[6] = reply
  return guard.report
end`;

const GUARD_3 = `local function openGuard(keys, args)
  local key, deadline = args[4] ~= 'off' and table.remove(keys), tonumber(args[3])
  if args[4] == 'auto' or args[4] == 'recheck' then
    local now = deadline > 0 and clockMs(true) or 0
    return { fullKey = key, autoKey = table.remove(keys), deadline = deadline, now = now, mode = args[4], args = args }
  end
  return {
    key = key, deadline = deadline, now = (key or deadline > 0) and clockMs(not key) or 0,
    mode = args[4], clientRunId = args[5], clientMembership = args[6], clientTtl = args[7], durable = args[8],
    runId = nil,
  }
end
local function quarantineMs(ttl) return math.ceil(ttl * 1.01) + 2 end
local function guardReply(guard, status, number, text) return { 0, status, number, text, guard.longestTtl or 0 } end
local function graceReply(guard) return guardReply(guard, 'grace', guard.graceMs, '') end
local function guardKey(guard, name) return string.sub(guard.key, 1, -5) .. name end
local function saveMarker(guard, call, longestTtl, wasDurable)
  local marker = string.format('%s|%.0f|%s|%.0f|%s|%s', guard.runId, guard.untilMs, guard.membership,
    longestTtl or guard.longestTtl, wasDurable or guard.wasDurable, guard.cause)
  call = call or redis.call
  call('SET', guard.key, marker)
end
local function readRunId(guard)
  if guard.mode == 'connection' then return guard.clientRunId end
  local info = redis.call('INFO', 'server')
  if string.find(info, 'run_id:' .. guard.clientRunId .. '\\r', 1, true) then return guard.clientRunId end
  guard.durable = '?'
  return string.match(info, 'run_id:(%x+)')
end
local function checkGuard(guard, cannotGrant)
  if guard.deadline > 0 and guard.now > guard.deadline then return { 0, 'stale', guard.now, '', 0 } end
  if guard.autoKey then
    local full = redis.pcall('GET', guard.fullKey)
    if type(full) == 'string' and string.sub(full, -6) == '|drain' then return guardReply(guard, 'drained', 0, '') end
    guard.isInFullUse = type(full) == 'string'
    checkMarker(guard)
  end
  if not guard.key then return nil end
  guard.runId, guard.untilMs, guard.membership, guard.longestTtl, guard.wasDurable, guard.cause =
    string.match(redis.call('GET', guard.key) or '', '^(%x+)|(%d+)|(%x+)|(%d+)|([01])|(%a+)$')
  local runId = cannotGrant and guard.runId == guard.clientRunId and guard.runId or readRunId(guard)
  local known = tonumber(guard.clientTtl)
  guard.untilMs, guard.longestTtl = tonumber(guard.untilMs or 0), tonumber(guard.longestTtl or 0)
  if not guard.runId then
    guard.runId, guard.membership, guard.longestTtl, guard.wasDurable, guard.cause =
      runId, guard.clientMembership, known, '0', 'missing'
    guard.untilMs = guard.now + quarantineMs(guard.longestTtl)
    redis.call('DEL', guardKey(guard, 'fence'))
    saveMarker(guard)
  elseif guard.runId ~= runId then
    if guard.wasDurable == '1' and guard.durable == '?' then return guardReply(guard, 'unverified', 0, '') end
    guard.runId = runId
    if guard.wasDurable ~= '1' or guard.durable ~= '1' then
      guard.longestTtl, guard.wasDurable = math.max(guard.longestTtl, known), '0'
      guard.cause = guard.cause == 'drain' and 'drained' or 'restarted'
      guard.untilMs = guard.now + quarantineMs(guard.longestTtl)
      redis.call('DEL', guardKey(guard, 'fence'))
    end
    saveMarker(guard)
  end
  if guard.membership ~= guard.clientMembership then return guardReply(guard, 'config', 0, guard.membership) end
  if guard.cause == 'drain' then return guardReply(guard, 'drained', 0, '') end
  if guard.now < guard.untilMs and known > guard.longestTtl then
    guard.untilMs = guard.untilMs + quarantineMs(known) - quarantineMs(guard.longestTtl)
    guard.longestTtl = known
    saveMarker(guard)
  end
  if guard.untilMs > guard.now + quarantineMs(guard.longestTtl) then
    guard.untilMs = guard.now + quarantineMs(guard.longestTtl)
    saveMarker(guard)
  end
  if guard.now < guard.untilMs then return guardReply(guard, 'quarantined', guard.untilMs - guard.now, guard.cause) end
  return nil
end
local function recordTtl(guard, ttl)
  if not guard.key then return end
  local verified = (guard.durable == '0' or guard.durable == '1') and guard.durable or guard.wasDurable
  if ttl <= guard.longestTtl and verified == guard.wasDurable then return end
  local must, longest = ttl > guard.longestTtl or verified == '0', math.max(guard.longestTtl, ttl)
  saveMarker(guard, must and redis.call or redis.pcall, longest, verified)
  guard.longestTtl, guard.wasDurable = longest, verified
end`;

const FENCES_4 = `local FENCES_PER_MS, EPOCH_MS, AHEAD_MS = 4096, 1577836800000, 600000
local RETENTION_MS = '604800000'
local function readHighWater(key)
  local high, floor = string.match(redis.call('GET', key) or '', '^(%d+)|(%d+)$')
  if not high then return nil end
  return tonumber(high), tonumber(floor)
end
local function writeHighWater(key, high, floor)
  redis.call('SET', key, string.format('%.0f|%.0f', high, floor))
end
local function fenceAbove(counter, high, floor)
  return 1 + (counter and math.max(tonumber(counter), floor) or high)
end
local function nextFence(keys, first, last, high, floor, proposed, limit, now)
  if not high then return { 0, 'fence', 0, 'lost', 0 } end
  local fence = tonumber(proposed)
  for index = first, last do fence = math.max(fence, fenceAbove(redis.call('GET', keys[index]), high, floor)) end
  local beyond = fence - tonumber(limit)
  if beyond > 0 then return { 0, 'fence', AHEAD_MS + math.ceil(beyond / FENCES_PER_MS), 'client', 0 } end
  local ahead = math.ceil(fence / FENCES_PER_MS) + EPOCH_MS - now
  if now > 0 and ahead > AHEAD_MS then return { 0, 'fence', ahead, 'node', 0 } end
  return fence
end
local function writeCounters(keys, first, last, fence)
  local text = string.format('%.0f', fence)
  for index = first, last do redis.call('SET', keys[index], text, 'PX', RETENTION_MS) end
end
local function raiseFence(keys, first, last, highWater, fence)
  for index = first, last do
    writeCounters(keys, index, index, math.max(fence, tonumber(redis.call('GET', keys[index]) or 0)))
  end
  local high, floor = readHighWater(highWater)
  if high then writeHighWater(highWater, math.max(fence, high), floor) end
end`;

const INSPECT_KEY_5 = `local function keyType(key)
  local kind = redis.pcall('TYPE', key).ok
  if kind then return kind end
  local value = redis.pcall('GET', key)
  return not value and 'none' or type(value) == 'string' and 'string' or 'unknown'
end
local function holds(key, token)
  local value = redis.pcall('GETRANGE', key, '0', #token < 64 and '64' or #token)
  return value == token or type(value) == 'table' and redis.pcall('GET', key) == token
end
local function describeKey(key, kind)
  local VALUE_BYTES_MAX, LAST_BYTE = 1024, '1024'
  local value = kind == 'string' and redis.pcall('GETRANGE', key, '0', LAST_BYTE)
  if type(value) == 'table' then value = redis.call('GET', key) end
  if value and #value > VALUE_BYTES_MAX then value = false end
  return kind, value, tonumber(redis.pcall('PTTL', key)) or -2
end`;

const RESTORE_EXPIRY_6 = `local function restoreExpiry(guard, key, kind)
  if not guard.key or kind ~= 'string' or redis.call('STRLEN', key) ~= 40 then return end
  if not string.match(redis.call('GET', key), '^[0-9a-f]+$') then return end
  if redis.call('PTTL', key) < 0 then redis.call('PEXPIRE', key, quarantineMs(guard.longestTtl)) end
end`;

const ACQUIRE_FENCED_KEYS_7 = `local function openHighWater(key)
  return { key = key, high = nil, floor = nil, isRead = false, isRaised = false }
end
local function loadHighWater(water)
  if not water.isRead then water.high, water.floor = readHighWater(water.key) end
  water.isRead = true
end
local function flushHighWater(water)
  if water.isRaised then writeHighWater(water.key, water.high, water.floor) end
end
local function findHolder(guard, keys, first, last)
  for index = first, last do
    local kind = keyType(keys[index])
    if kind ~= 'none' then
      restoreExpiry(guard, keys[index], kind)
      return { index - first + 1, describeKey(keys[index], kind) }
    end
  end
  return nil
end
local function acquireFencedKeys(guard, keys, first, last, token, ttl, water, proposed, limit)
  local isSingle, firstCounter, lastCounter = first == last, last + 1, 2 * last - first + 1
  if guard.graceMs then return findHolder(guard, keys, first, last) or graceReply(guard) end
  loadHighWater(water)
  local holder = not isSingle and findHolder(guard, keys, first, last)
  if holder then return holder end
  local fence = nextFence(keys, firstCounter, lastCounter, water.high, water.floor, proposed, limit, guard.now)
  if type(fence) == 'table' then return isSingle and findHolder(guard, keys, first, last) or fence end
  recordTtl(guard, tonumber(ttl))
  local done = isSingle and redis.pcall('SET', keys[first], token, 'PX', ttl, 'NX')
  if not (done and done.ok) then
    holder = isSingle and findHolder(guard, keys, first, last)
    if holder then return holder end
    for index = first, last do redis.call('SET', keys[index], token, 'PX', ttl, 'NX') end
  end
  water.high, water.isRaised = math.max(water.high, fence), true
  writeCounters(keys, firstCounter, lastCounter, fence)
  return fence
end`;

export const ACQUIRE_FENCED = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
${FENCES_4}
${INSPECT_KEY_5}
${RESTORE_EXPIRY_6}
${ACQUIRE_FENCED_KEYS_7}
local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
local water = openHighWater(table.remove(KEYS))
local reply = acquireFencedKeys(guard, KEYS, 1, #KEYS / 2, ARGV[1], ARGV[2], water, ARGV[#ARGV - 1], ARGV[#ARGV])
flushHighWater(water)
return withMarker(guard, reply)`);

const QUEUE_8 = `local function readWaiter(waiters, id)
  return string.match(redis.call('HGET', waiters, id) or '', '^(%x+)|(%d+)|(%d+)|(%d+)$')
end
local function removeWaiter(queue, waiters, id)
  redis.call('ZREM', queue, id)
  redis.call('HDEL', waiters, id)
end
local function firstLiveWaiter(queue, waiters, now)
  while true do
    local id = redis.call('ZRANGE', queue, 0, 0)[1]
    if not id then return nil end
    local token, aliveUntil = readWaiter(waiters, id)
    if token and tonumber(aliveUntil) >= now then return id end
    removeWaiter(queue, waiters, id)
  end
end
local function handOver(resource, queue, waiters, id)
  local token, _, life, round = readWaiter(waiters, id)
  if not redis.pcall('SET', resource, token, 'PX', life).ok then return false end
  redis.call('ZREM', queue, id)
  redis.pcall('PUBLISH', 'redlock:{guard}:handed:' .. string.match(id, '^[^-]*'), id .. ' ' .. round)
  return true
end`;

export const ACQUIRE_QUEUED = script(`
${CLOCK_1}
${AUTO_MARKER_0}
${AUTO_GUARD_2}
${GUARD_3}
${INSPECT_KEY_5}
${QUEUE_8}
${RESTORE_EXPIRY_6}
local QUEUE_MAX = 1000
local SWEEP_BEYOND = 64
local guard = openGuard(KEYS, ARGV)
local waiters, queue = table.remove(KEYS), table.remove(KEYS)
local resource, isFenced = KEYS[1], #KEYS > 1
local life, alive, round, since = table.remove(ARGV), tonumber(table.remove(ARGV)), table.remove(ARGV), table.remove(ARGV)
local id = table.remove(ARGV)
local own, _, _, last = readWaiter(waiters, id)
local kind = keyType(resource)
local isOwn = own and kind == 'string' and holds(resource, own)
local refusal = checkGuard(guard, kind ~= 'none' and not isOwn)
if refusal then return refusal end
if guard.graceMs and (kind == 'none' or isOwn) then return withMarker(guard, graceReply(guard)) end
if last and tonumber(last) > tonumber(round) then return redis.error_reply('ERR an older acquire of this waiter') end
local now = guard.now > 0 and guard.now or clockMs()
local score = redis.call('ZSCORE', queue, id)
local size = redis.call('ZCARD', queue)
if size >= QUEUE_MAX and not score then return redis.error_reply('ERR too many waiters') end
if kind ~= 'none' and not isOwn then restoreExpiry(guard, resource, kind) end
redis.call('HSET', waiters, id, string.format('%s|%.0f|%s|%s', ARGV[1], now + alive, life, round))
redis.call('ZADD', queue, since ~= '' and since or score or now, id)
for _, key in ipairs({ queue, waiters }) do
  if redis.call('PTTL', key) < alive then redis.call('PEXPIRE', key, 2 * alive) end
end
if redis.call('HLEN', waiters) > 2 * size + SWEEP_BEYOND then
  for _, other in ipairs(redis.call('HKEYS', waiters)) do
    local _, aliveUntil = readWaiter(waiters, other)
    if not redis.call('ZSCORE', queue, other) and tonumber(aliveUntil or 0) < now then redis.call('HDEL', waiters, other) end
  end
end
if kind == 'none' or isOwn then
  local head = firstLiveWaiter(queue, waiters, now)
  if head == id then
    local fence = 0
    if isFenced then
${FENCES_4}
      local high, floor = readHighWater(KEYS[3])
      fence = nextFence(KEYS, 2, 2, high, floor, ARGV[#ARGV - 1], ARGV[#ARGV], guard.now)
      if type(fence) == 'table' then return withMarker(guard, fence) end
      recordTtl(guard, tonumber(ARGV[2]))
      redis.call('ZREM', queue, id)
      writeCounters(KEYS, 2, 2, fence)
      writeHighWater(KEYS[3], math.max(high, fence), floor)
    else
      recordTtl(guard, tonumber(ARGV[2]))
      redis.call('ZREM', queue, id)
    end
    redis.call('SET', resource, ARGV[1], 'PX', ARGV[2])
    return withMarker(guard, fence)
  end
  handOver(resource, queue, waiters, head)
  kind = keyType(resource)
end
local answer = { 1, describeKey(resource, kind) }
answer[5] = redis.call('ZRANK', queue, id) or 0
return withMarker(guard, answer)`);

const GUARD_KEYS_9 = `local function countIdleGuardKeys(keys, args)
  if args[4] == 'off' then return 0 end
  if args[4] ~= 'auto' then return nil end
  local marker, full = redis.pcall('GET', keys[#keys - 1]), redis.pcall('GET', keys[#keys])
  if type(marker) ~= 'string' or string.sub(marker, 1, #args[5]) ~= args[5] then return nil end
  return (not full or type(full) == 'string' and string.sub(full, -6) ~= '|drain') and 2 or nil
end`;

const SET_IF_FREE_10 = `local function setIfFree(key, token, ttl)
  local done = redis.pcall('SET', key, token, 'PX', ttl, 'NX')
  return done and done.ok
end`;

const ACQUIRE_KEYS_11 = `local function acquireKeys(guard, keys, first, last, token, ttl)
  if first == last and not guard.graceMs then
    recordTtl(guard, tonumber(ttl))
    if setIfFree(keys[first], token, ttl) then return 0 end
  end
  for index = first, last do
    local kind = keyType(keys[index])
    if kind ~= 'none' then
      restoreExpiry(guard, keys[index], kind)
      return { index - first + 1, describeKey(keys[index], kind) }
    end
  end
  if guard.graceMs then return graceReply(guard) end
  recordTtl(guard, tonumber(ttl))
  for index = first, last do redis.call('SET', keys[index], token, 'PX', ttl, 'NX') end
  return 0
end`;

export const ACQUIRE = script(`
${GUARD_KEYS_9}
if #KEYS <= 3 and countIdleGuardKeys(KEYS, ARGV) == #KEYS - 1 then
  local time = ARGV[3] ~= '0' and redis.pcall('TIME')
  if not time or time[1] and time[1] * 1000 + time[2] / 1000 <= ARGV[3] + 0 then
    local done = redis.pcall('SET', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX')
    if done and done.ok then return 0 end
  end
end
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
${INSPECT_KEY_5}
${RESTORE_EXPIRY_6}
${SET_IF_FREE_10}
${ACQUIRE_KEYS_11}
local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
return withMarker(guard, acquireKeys(guard, KEYS, 1, #KEYS, ARGV[1], ARGV[2]))`);

export const ADMIT = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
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
return withMarker(guard, guardReply(guard, 'admitted', 0, ''))`);

const FIND_MISMATCH_12 = `local function holdsAny(key, tokens)
  for token in string.gmatch(tokens, '%Z+') do
    if holds(key, token) then return true end
  end
  return false
end
local function findMismatch(keys, first, last, tokens)
  local missing = nil
  for index = first, last do
    if not holdsAny(keys[index], tokens) then
      local kind = keyType(keys[index])
      if kind ~= 'none' then return { index - first + 1, describeKey(keys[index], kind) } end
      missing = missing or { index - first + 1 }
    end
  end
  return missing
end`;

const EXTEND_KEYS_13 = `local function extendKeys(guard, keys, first, last, tokens, ttl)
  local token = string.match(tokens, '%Z*')
  local mismatch = findMismatch(keys, first, last, tokens)
  if token ~= tokens and guard.graceMs and not (mismatch and mismatch[2]) then return graceReply(guard) end
  if mismatch then return mismatch end
  recordTtl(guard, tonumber(ttl))
  for index = first, last do
    local left = tonumber(redis.pcall('PTTL', keys[index])) or -1
    if token ~= tokens then
      redis.call('SET', keys[index], token, 'PX', string.format('%.0f', math.max(left, tonumber(ttl))))
    elseif left < tonumber(ttl) and redis.pcall('PEXPIRE', keys[index], ttl) ~= 1 then
      redis.call('SET', keys[index], token, 'PX', ttl)
    end
  end
  return 0
end`;

const HEAL_KEYS_14 = `local function healKeys(guard, keys, first, last, token, ttl)
  for index = first, last do
    local kind = keyType(keys[index])
    if kind ~= 'none' and (kind ~= 'string' or not holds(keys[index], token)) then
      return { index - first + 1, describeKey(keys[index], kind) }
    end
  end
  recordTtl(guard, tonumber(ttl))
  for index = first, last do redis.call('SET', keys[index], token, 'PX', ttl, 'NX') end
  return 0
end`;

const RELEASE_KEYS_15 = `local function releaseKeys(keys, first, last, token)
  local gone, other = 0, nil
  for index = first, last do
    if holds(keys[index], token) then
      redis.call('DEL', keys[index])
    else
      local kind = keyType(keys[index])
      if kind == 'none' then
        gone = 1
      elseif not other then
        other = { index - first + 1, describeKey(keys[index], kind) }
      end
    end
  end
  return other or gone
end`;

const FENCED_FAST_PATH_16 = `local function readCounters(water, keys, first, last)
  loadHighWater(water)
  local names = {}
  for index = first, last, 2 do names[#names + 1] = keys[index] end
  return redis.pcall('MGET', unpack(names))
end
local function setFencedIfFree(water, now, key, token, ttl, counterKey, counter, proposed, limit)
  local high = water.high
  if not high then return false end
  local asked = tonumber(proposed)
  local fence = math.max(asked, fenceAbove(counter, high, water.floor))
  local isTooHigh = fence > tonumber(limit) or now > 0 and fence > (now - EPOCH_MS + AHEAD_MS) * FENCES_PER_MS
  if isTooHigh or not setIfFree(key, token, ttl) then return false end
  water.high, water.isRaised = fence > high and fence or high, true
  local text = fence == asked and proposed or string.format('%.0f', fence)
  local done = redis.pcall('SET', counterKey, text, 'PX', RETENTION_MS)
  if not done.ok then return { -1, done.err } end
  return fence == asked and 0 or fence
end`;

export const BATCH = script(`
local function deleteIfAllHeld(keys, first, last, tokens, firstToken)
  local values = redis.pcall('MGET', unpack(keys, first, last))
  for offset = 0, last - first do
    if values[offset + 1] ~= tokens[firstToken + offset] then return false end
  end
  return type(redis.pcall('DEL', unpack(keys, first, last))) == 'number'
end
${GUARD_KEYS_9}
local granted, group = 0, tonumber(ARGV[1])
if ARGV[group + 2] == '1' and #ARGV == group + 4 + ARGV[group + 1] then
  local keys, args, call = KEYS, ARGV, redis.pcall
  local size, ttl, deadline = tonumber(args[group + 1]), args[group + 3], args[group + 4]
  if args[group] == 'v' and deleteIfAllHeld(keys, 1, size, args, group + 5) then return size end
  if args[group] == 'a' and countIdleGuardKeys(keys, args) then
    local time = deadline ~= '0' and call('TIME')
    if not time or time[1] and time[1] * 1000 + time[2] / 1000 <= deadline + 0 then
      for index = 1, size do
        local done = call('SET', keys[index], args[group + 4 + index], 'PX', ttl, 'NX')
        if not (done and done.ok) then break end
        granted = index
      end
      if granted == size then return granted end
    end
  end
end
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
${INSPECT_KEY_5}
${RESTORE_EXPIRY_6}
${SET_IF_FREE_10}
local function loadVerbs()
${ACQUIRE_KEYS_11}
${FIND_MISMATCH_12}
${EXTEND_KEYS_13}
${HEAL_KEYS_14}
${RELEASE_KEYS_15}
  local function release(_, keys, first, last, token) return releaseKeys(keys, first, last, token) end
  return { a = acquireKeys, e = extendKeys, h = healKeys, r = release, v = release }
end
local function loadFencing(key)
${FENCES_4}
${ACQUIRE_FENCED_KEYS_7}
${FENCED_FAST_PATH_16}
  return openHighWater(key),
    { acquire = acquireFencedKeys, setIfFree = setFencedIfFree, readCounters = readCounters, flush = flushHighWater }
end
local function toReply(isDone, result)
  if isDone then return result end
  return { -1, type(result) == 'table' and result.err or tostring(result) }
end
local guard = openGuard(KEYS, ARGV)
local verbs, water, fencing, isGuardChecked, guardRefusal
if ARGV[2] == '1' then water, fencing = loadFencing(table.remove(KEYS)) end
local count, replies, key = granted, {}, granted + 1
while group < #ARGV do
  local verb, width, ttl, deadline = ARGV[group], tonumber(ARGV[group + 2]), ARGV[group + 3], tonumber(ARGV[group + 4])
  local isFenced, isRelease = verb == 'f', verb == 'r' or verb == 'v'
  local keysPerRequest, first, proposed, limit = width, group + 5, nil, nil
  if isFenced then keysPerRequest, first, proposed, limit = 2 * width, group + 7, ARGV[group + 5], ARGV[group + 6] end
  local size = tonumber(ARGV[group + 1])
  local last = first + size - 1
  local refusal = nil
  if not isRelease then
    if not isGuardChecked then isGuardChecked, guardRefusal = true, toReply(pcall(checkGuard, guard)) end
    refusal = deadline > 0 and guard.now > deadline and { 0, 'stale', guard.now, '', 0 } or guardRefusal
  end
  local isFastRelease = width == 1 and isRelease
  local isFastAcquire = width == 1 and not refusal and not guard.graceMs and (isFenced or verb == 'a')
    and pcall(recordTtl, guard, tonumber(ttl))
  local counters = isFenced and isFastAcquire and fencing.readCounters(water, KEYS, key + 1, key + 2 * size - 1)
  if isFastRelease and verb == 'v' and deleteIfAllHeld(KEYS, key, key + size - 1, ARGV, first) then
    count, key = count + size, key + size
  else
    for token = first + granted, last do
      local reply = refusal
      if counters then
        local counter = counters[token - first + 1]
        reply = fencing.setIfFree(water, guard.now, KEYS[key], ARGV[token], ttl, KEYS[key + 1], counter, proposed, limit)
      elseif isFastAcquire then
        reply = setIfFree(KEYS[key], ARGV[token], ttl) and 0
      elseif isFastRelease then
        reply = holds(KEYS[key], ARGV[token]) and redis.pcall('DEL', KEYS[key]) == 1 and 0
      end
      if not reply then
        if not isFenced then verbs = verbs or loadVerbs() end
        local run = isFenced and fencing.acquire or verbs[verb]
        reply = toReply(pcall(run, guard, KEYS, key, key + width - 1, ARGV[token], ttl, water, proposed, limit))
      end
      count, key = count + 1, key + keysPerRequest
      if reply ~= 0 then replies[count] = reply end
    end
  end
  group = last + 1
end
if water then fencing.flush(water) end
if not next(replies) then return withMarker(guard, count) end
for index = 1, count do replies[index] = replies[index] or 0 end
return withMarker(guard, replies)`);

export const BOOTSTRAP = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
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
return guardReply(guard, 'admitted', 0, '')`);

export const CHECK = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
${INSPECT_KEY_5}
${FIND_MISMATCH_12}
local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
local denial = guard.autoKey and redis.pcall('SET', guard.autoKey, '', 'NX')
if denial and string.find(denial.err or '', 'READONLY', 1, true) then return denial end
local replies, key = {}, 1
for lock = tonumber(ARGV[1]), #ARGV, 2 do
  local width = tonumber(ARGV[lock + 1])
  replies[#replies + 1] = findMismatch(KEYS, key, key + width - 1, ARGV[lock]) or 0
  key = key + width
end
return withMarker(guard, { replies })`);

export const DRAIN = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
guard.cause = 'drain'
redis.call('SET', guardKey(guard, 'drain'), ARGV[1])
saveMarker(guard)
return guardReply(guard, 'drained', 0, '')`);

export const DRY_RUN = script(`
local key, denied, missing = 'redlock:{guard}:dry', {}, {}
local canAsk, ask = pcall(function() return redis.acl_check_cmd end)
local function errorOf(...)
  if canAsk and ask then
    local isKnown, isAllowed = pcall(ask, ...)
    if isKnown and isAllowed == true then return '' end
  end
  local reply = redis.pcall(...)
  return type(reply) == 'table' and reply.err or ''
end
local function try(name, ...)
  local words = errorOf(name, ...)
  if string.find(words, 'run th') then denied[#denied + 1] = name end
  if string.find(words, 'Unknown Redis command') then missing[#missing + 1] = name end
end
try('get', key)
try('getrange', key, 0, 1)
try('strlen', key)
try('type', key)
try('pttl', key)
try('set', key, 'x', 'PX', 1, 'NX')
try('pexpire', key, 1)
try('del', key)
local queue, waiters, grants = 'redlock:{guard}:queue:dry', 'redlock:{guard}:waiters:dry', {}
local function need(name, ...)
  local words = errorOf(name, ...)
  if string.find(words, 'run th') then
    grants[#grants + 1] = '+' .. name
  elseif string.find(words, 'channel') then
    grants[#grants + 1] = '&redlock:{guard}:handed:*'
  elseif string.find(words, 'access') and not string.find(words, 'undeclared') then
    grants[#grants + 1] = '~redlock:{guard}:*'
  end
end
need('time')
need('zadd', queue, 1, 'x')
for _, name in ipairs({ 'zscore', 'zrank', 'zrem' }) do need(name, queue, 'x') end
need('zcard', queue)
need('zrange', queue, 0, 0)
need('hset', waiters, 'x', 'x')
for _, name in ipairs({ 'hget', 'hdel' }) do need(name, waiters, 'x') end
for _, name in ipairs({ 'hlen', 'hkeys' }) do need(name, waiters) end
errorOf('del', queue, waiters)
need('publish', 'redlock:{guard}:handed:dry', '')
return { denied, grants, missing }`);

export const EXTEND = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
${INSPECT_KEY_5}
${FIND_MISMATCH_12}
${EXTEND_KEYS_13}
local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
return withMarker(guard, extendKeys(guard, KEYS, 1, #KEYS, ARGV[1], ARGV[2]))`);

export const GRANT_NEXT_WAITER = script(`
${CLOCK_1}
${INSPECT_KEY_5}
${QUEUE_8}
local resource, queue, waiters = KEYS[1], KEYS[2], KEYS[3]
if keyType(resource) ~= 'none' then return 1 end
local head = firstLiveWaiter(queue, waiters, clockMs())
return head and handOver(resource, queue, waiters, head) and 0 or 1`);

export const HEAL = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
${INSPECT_KEY_5}
${HEAL_KEYS_14}
local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
return withMarker(guard, healKeys(guard, KEYS, 1, #KEYS, ARGV[1], ARGV[2]))`);

export const RAISE_FENCE = script(`
${FENCES_4}
${INSPECT_KEY_5}
${FIND_MISMATCH_12}
local count = (#KEYS - 1) / 2
local mismatch = findMismatch(KEYS, 1, count, ARGV[1])
if mismatch then return mismatch end
if not readHighWater(KEYS[#KEYS]) then return { 0, 'fence', 0, 'lost', 0 } end
raiseFence(KEYS, count + 1, 2 * count, KEYS[#KEYS], tonumber(ARGV[2]))
return 0`);

export const READ_BOUNDED = script(`
local value = redis.pcall('GET', KEYS[1])
return type(value) == 'string' and #value <= tonumber(ARGV[1]) and value`);

export const RECLAIM = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
${INSPECT_KEY_5}
${FIND_MISMATCH_12}
${EXTEND_KEYS_13}
${FENCES_4}
${QUEUE_8}
local guard = openGuard(KEYS, ARGV)
local refusal = checkGuard(guard)
if refusal then return refusal end
local highWater = table.remove(KEYS)
local function isHandedOver(key, waiters)
  for _, id in ipairs(redis.call('HKEYS', waiters)) do
    local token, _, life = readWaiter(waiters, id)
    if token and holds(key, token) then return redis.call('PTTL', key) <= tonumber(life) end
  end
  return false
end
local function writeKeys(first, width, tokens, ttl)
  for index = first, first + width - 1 do
    local key = KEYS[index]
    if keyType(key) ~= 'none' and not holdsAny(key, tokens) and not isHandedOver(key, KEYS[index + width]) then return false end
  end
  for index = first, first + width - 1 do redis.call('SET', KEYS[index], string.match(tokens, '%Z*'), 'PX', ttl) end
  return true
end
local replies, key = {}, 1
for lock = tonumber(ARGV[1]), #ARGV, 5 do
  local tokens, width, ttl, fence = ARGV[lock], tonumber(ARGV[lock + 1]), ARGV[lock + 2], tonumber(ARGV[lock + 4])
  local reply = extendKeys(guard, KEYS, key, key + width - 1, string.match(tokens, '%Z*'), ttl)
  if reply ~= 0 and ARGV[lock + 3] == '1' then
    if ARGV[2] == '1' and not guard.graceMs then checkMarker(guard, 'restarted') end
    if guard.graceMs and select(2, pcall(writeKeys, key, width, tokens, ttl)) == true then reply = 0 end
  end
  if reply == 0 and fence > 0 then pcall(raiseFence, KEYS, key + 2 * width, key + 3 * width - 1, highWater, fence) end
  replies[#replies + 1] = reply
  key = key + 3 * width
end
return withMarker(guard, { replies })`);

export const RELEASE_QUEUED = script(`
${CLOCK_1}
${INSPECT_KEY_5}
${QUEUE_8}
local resource, queue, waiters = KEYS[1], KEYS[2], KEYS[3]
local own, _, _, last = readWaiter(waiters, ARGV[2])
if last and tonumber(last) > tonumber(ARGV[3]) then own = nil else removeWaiter(queue, waiters, ARGV[2]) end
local kind = keyType(resource)
local isOwn = kind == 'string' and (holds(resource, ARGV[1]) or own and holds(resource, own))
if kind ~= 'none' and not isOwn then return { 1, describeKey(resource, kind) } end
local head = firstLiveWaiter(queue, waiters, clockMs())
if not (head and handOver(resource, queue, waiters, head)) and isOwn then redis.call('DEL', resource) end
return isOwn and 0 or 1`);

export const RELEASE = script(`
if #KEYS == 1 and redis.pcall('GETRANGE', KEYS[1], '0', '64') == ARGV[1] and redis.pcall('DEL', KEYS[1]) == 1 then
  return 0
end
${INSPECT_KEY_5}
${RELEASE_KEYS_15}
return releaseKeys(KEYS, 1, #KEYS, ARGV[1])`);

export const RESTORE_FENCE = script(`
${FENCES_4}
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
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
return withMarker(guard, 0)`);

export const UNDRAIN = script(`
${AUTO_MARKER_0}
${CLOCK_1}
${AUTO_GUARD_2}
${GUARD_3}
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
return guardReply(guard, 'admitted', 0, '')`);

export const WRITE_CLIENT = script(`
${CLOCK_1}
local before = tonumber(redis.pcall('PTTL', KEYS[1])) or -2
local ttl = math.max(tonumber(ARGV[3]), math.min(before, tonumber(ARGV[5])))
local isSame = before > 0 and math.abs(ttl - before) < 1000
if isSame then ttl = before end
redis.call('SET', KEYS[1], ARGV[2], 'PX', string.format('%.0f', ttl))
if isSame then return ttl end
pcall(function()
  local now = clockMs(true)
  if now == 0 then now = tonumber(ARGV[4]) end
  local newest, longest = redis.call('ZRANGE', KEYS[2], -2, -1, 'WITHSCORES'), ttl
  for i = 1, #newest, 2 do
    if newest[i] ~= ARGV[1] then longest = math.max(longest, math.min(tonumber(newest[i + 1]) - now, 1e13)) end
  end
  local indexTtl = string.format('%.0f', longest)
  redis.call('PEXPIRE', KEYS[2], indexTtl)
  redis.call('ZADD', KEYS[2], string.format('%.0f', now + ttl), ARGV[1])
  if #newest == 0 then return redis.call('PEXPIRE', KEYS[2], indexTtl) end
  local oldest, expired = redis.call('ZRANGE', KEYS[2], 0, 15, 'WITHSCORES'), {}
  for i = 1, #oldest, 2 do
    if tonumber(oldest[i + 1]) < now then expired[#expired + 1] = oldest[i] end
  end
  if #expired > 0 then redis.call('ZREM', KEYS[2], unpack(expired)) end
end)
return ttl`);
