// Generated from the .lua files by `npm run lua`. Do not edit.
import { script } from "@/lib/engine/redis/node-api";

const INSPECT_KEY_0 = `local function keyType(key)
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

const CLOCK_1 = `local function clockMs(isOptional)
  local time = (isOptional and redis.pcall or redis.call)('TIME')
  if time.err then return 0 end
  return time[1] * 1000 + math.floor(time[2] / 1000)
end`;

const EXPIRY_2 = `local function readExpiries(keys, first, last, times)
  local now = clockMs(true)
  for attempt = 1, 5 do
    local hasTtl = false
    for index = first, last do
      local remaining = redis.call('PTTL', keys[index])
      hasTtl = hasTtl or remaining >= 0
      times[index] = remaining < 0 and remaining or now + remaining
    end
    if not hasTtl then break end
    local before = now
    now = clockMs()
    if now == before then break end
  end
  return times
end
local function expiresAtOneOf(key, times)
  local EXPIRY_TOLERANCE_MS = 1
  local actual = readExpiries({ key }, 1, 1, {})[1]
  for time in string.gmatch(times, '[^,]+') do
    if math.abs(actual - tonumber(time)) <= EXPIRY_TOLERANCE_MS then return true end
  end
  return false
end`;

export const COMPARE_AND_SWAP = script(`
${INSPECT_KEY_0}
${CLOCK_1}
${EXPIRY_2}
local kind = keyType(KEYS[1])
if kind == 'none' then return 2 end
if kind ~= 'string' or not holds(KEYS[1], ARGV[1]) then return 1 end
if ARGV[3] and not expiresAtOneOf(KEYS[1], ARGV[3]) then return 1 end
local remaining = redis.call('PTTL', KEYS[1])
if remaining < 0 then
  redis.call('SET', KEYS[1], ARGV[2])
else
  redis.call('SET', KEYS[1], ARGV[2], 'PX', math.max(remaining, 1))
end
return 0`);

export const READ_EXPIRY = script(`
${CLOCK_1}
${EXPIRY_2}
local GROUP_SIZE = 16
local times = {}
for first = 1, #KEYS, GROUP_SIZE do
  readExpiries(KEYS, first, math.min(first + GROUP_SIZE - 1, #KEYS), times)
end
return times`);

export const READ_IDLE = script(`
local call, keys, times = redis.call, KEYS, {}
for index = 1, #keys do
  times[2 * index - 1] = call('OBJECT', 'IDLETIME', keys[index]) or -1
  times[2 * index] = call('PTTL', keys[index])
end
return times`);

export const READ_TTLS = script(`
local call, keys, ttls = redis.call, KEYS, {}
for index = 1, #keys do ttls[index] = call('PTTL', keys[index]) end
return ttls`);

const READ_KEY_3 = `local call = redis.call
local READ, TOO_LARGE, UNMEASURED = 0, 1, 2
local ELEMENTS_MAX = 16
local ELEMENT_BYTES_MAX = 4096
local LOCK_BYTES_MAX = ELEMENTS_MAX * ELEMENT_BYTES_MAX
local TRIMMED_BYTES_MAX = 2 * 1024 * 1024
local VALUE_BYTES_MAX, LAST_BYTE = 1024, '1024'
local SIZE_COMMANDS = { hash = 'HLEN', zset = 'ZCARD', list = 'LLEN', set = 'SCARD' }
local COMPACT_ENCODINGS = { listpack = true, listpackex = true, ziplist = true, intset = true }
local function newReader(isMixed, refusedCommands, copiesUnmeasured)
  local isAvailable = {}
  for command in string.gmatch(refusedCommands, '%S+') do isAvailable[command] = false end
  return {
    isMixed = isMixed,
    copiesUnmeasured = copiesUnmeasured,
    copiedBytes = 0,
    isAvailable = isAvailable,
    refused = {}
  }
end
local function callOptional(reader, command, ...)
  if reader.isAvailable[command] == nil and redis.acl_check_cmd then
    reader.isAvailable[command] = select(2, pcall(redis.acl_check_cmd, command, ...)) == true
    if not reader.isAvailable[command] then table.insert(reader.refused, command) end
  end
  if reader.isAvailable[command] == false then return nil end
  local reply = redis.pcall(command, ...)
  if type(reply) ~= 'table' or not reply.err then return reply end
  reader.isAvailable[command] = false
  table.insert(reader.refused, command)
  return nil
end
local function callNeeded(reader, command, ...)
  local reply = callOptional(reader, command, ...)
  if reply == nil then error('refused') end
  return reply
end
local function keepSmall(reader, words)
  local isSmall = true
  for _, word in ipairs(words) do
    reader.copiedBytes = reader.copiedBytes + #word
    isSmall = isSmall and #word <= ELEMENT_BYTES_MAX
  end
  return isSmall and words or nil
end
local function readField(reader, key, field)
  local length = callNeeded(reader, 'HSTRLEN', key, field)
  if length == 0 or length > ELEMENT_BYTES_MAX then return '', length end
  reader.copiedBytes = reader.copiedBytes + length
  return callNeeded(reader, 'HGET', key, field), length
end
local function oneOfManyLocks(reader, key)
  local fields = keepSmall(reader, callNeeded(reader, 'HRANDFIELD', key, ELEMENTS_MAX))
  if not fields then return nil end
  for _, field in ipairs(fields) do
    local name = string.match(field, '^([^:]+):')
    local owner = name and readField(reader, key, name) or ''
    if owner ~= '' then
      for _, count in ipairs({ name .. ':' .. owner .. ':lock_count', name .. ':lock_count' }) do
        if callNeeded(reader, 'HEXISTS', key, count) == 1 then return { name, owner, count, '1' } end
      end
    end
  end
  return {}
end
local function readFieldByField(reader, key)
  local fields, words, startBytes = keepSmall(reader, callNeeded(reader, 'HKEYS', key)), {}, reader.copiedBytes
  if not fields then return nil end
  for _, field in ipairs(fields) do
    if reader.copiedBytes - startBytes > ELEMENT_BYTES_MAX then break end
    words[#words + 1] = field
    words[#words + 1] = readField(reader, key, field)
  end
  return words
end
local function readMemberByMember(reader, key, size)
  local words, startBytes = {}, reader.copiedBytes
  for index = 0, math.min(size, ELEMENTS_MAX) - 1 do
    local pair = keepSmall(reader, callNeeded(reader, 'ZRANGE', key, index, index, 'WITHSCORES'))
    if not pair then return nil end
    words[#words + 1], words[#words + 2] = pair[1], pair[2]
    if reader.copiedBytes - startBytes > ELEMENT_BYTES_MAX then break end
  end
  return words
end
local function readSmall(reader, key, kind, size, isTiny)
  if kind == 'zset' then return keepSmall(reader, callNeeded(reader, 'ZRANGE', key, 0, ELEMENTS_MAX - 1, 'WITHSCORES')) end
  if kind == 'set' then return keepSmall(reader, callNeeded(reader, 'SMEMBERS', key)) end
  if size > ELEMENTS_MAX then return oneOfManyLocks(reader, key) end
  if isTiny then return keepSmall(reader, callNeeded(reader, 'HGETALL', key)) end
  return readFieldByField(reader, key)
end
local function readUnmeasured(reader, key, kind, size)
  if kind == 'zset' then return readMemberByMember(reader, key, size) end
  local sample = size > 1 and callOptional(reader, kind == 'set' and 'SRANDMEMBER' or 'HRANDFIELD', key, 1)
  if sample and not keepSmall(reader, sample) then return nil end
  return readSmall(reader, key, kind, size, false)
end
local function readCollection(reader, key, kind, size)
  if size > ELEMENTS_MAX and kind == 'set' then return READ, {} end
  if size > ELEMENTS_MAX and kind == 'hash' then
    local mode, length = readField(reader, key, 'mode')
    if length > 0 then return READ, { 'mode', mode } end
    if size % 3 ~= 0 then return READ, {} end
  end
  local bytes = callOptional(reader, 'MEMORY', 'USAGE', key, 'SAMPLES', ELEMENTS_MAX)
  local mayBeLock = kind == 'hash' and reader.copiesUnmeasured
  if bytes and bytes * math.min(1, ELEMENTS_MAX / size) > LOCK_BYTES_MAX and not mayBeLock then
    if kind ~= 'list' and bytes <= TRIMMED_BYTES_MAX then return nil end
    return TOO_LARGE
  end
  if kind == 'list' then return READ, {} end
  local isSmall = bytes and bytes <= LOCK_BYTES_MAX and (kind == 'zset' or size <= ELEMENTS_MAX)
  local isCompact = not isSmall and COMPACT_ENCODINGS[callOptional(reader, 'OBJECT', 'ENCODING', key) or '']
  local words
  if isSmall or isCompact then
    words = readSmall(reader, key, kind, size, isCompact or bytes <= ELEMENT_BYTES_MAX)
  elseif reader.copiesUnmeasured then
    words = readUnmeasured(reader, key, kind, size)
  else
    return UNMEASURED
  end
  return words and READ or TOO_LARGE, words
end
local function readElements(reader, key, kind)
  local size = callNeeded(reader, SIZE_COMMANDS[kind], key)
  local outcome, words = readCollection(reader, key, kind, size)
  if not outcome then return { kind } end
  local found, bytes = { kind, size, outcome }, 0
  for _, word in ipairs(words or {}) do
    bytes = bytes + #word
    if bytes > ELEMENT_BYTES_MAX then break end
    found[#found + 1] = word
  end
  return found
end
local function tryReadElements(reader, key, kind)
  local isRead, found = pcall(readElements, reader, key, kind)
  return isRead and found or { kind }
end
local function readKey(reader, key)
  local remaining = call('PTTL', key)
  if remaining == -2 then return false, -2 end
  local found = not reader.isMixed and redis.pcall('GETRANGE', key, '0', LAST_BYTE)
  if type(found) ~= 'string' then
    local kind = call('TYPE', key).ok
    reader.isMixed = reader.isMixed or kind ~= 'string'
    if SIZE_COMMANDS[kind] then return tryReadElements(reader, key, kind), remaining end
    if kind ~= 'string' then return { kind }, remaining end
    found = call('GETRANGE', key, '0', LAST_BYTE)
  end
  reader.copiedBytes = reader.copiedBytes + #found
  if #found > VALUE_BYTES_MAX then found = { 'string' } end
  return found, remaining
end`;

export const READ = script(`
${READ_KEY_3}
local TOKEN_BYTES_MIN, LAST_SHORT_BYTE = 16, '15'
local SHORT_TOKEN_BYTES_MIN, TIME_DIGITS = 10, 13
local MIXED, TIME = '%d[%a.]', string.rep('%d', TIME_DIGITS)
local CALL_BYTES_MAX = 128 * 1024
local reader = newReader(ARGV[1] == '1', ARGV[4], ARGV[5] == '1')
local required, readsExpiring = ARGV[2], ARGV[3] == '1'
local tryCall, byte, find, keys = redis.pcall, string.byte, string.find, KEYS
local OPTIONAL = byte('0')
local function isSkipped(key)
  if reader.isMixed and call('TYPE', key).ok ~= 'string' then return false end
  local head = tryCall('GETRANGE', key, '0', LAST_SHORT_BYTE)
  local length = #head
  if length == 0 or length == TOKEN_BYTES_MIN then return false end
  if length >= SHORT_TOKEN_BYTES_MIN and (find(head, MIXED) or length >= TIME_DIGITS and find(head, TIME)) then return false end
  return not (readsExpiring and call('PTTL', key) >= 0)
end
local readings, last = { #keys, reader.refused }, 2
for index = 1, #keys do
  if byte(required, index) ~= OPTIONAL or not isSkipped(keys[index]) then
    readings[last + 1] = index
    readings[last + 2], readings[last + 3] = readKey(reader, keys[index])
    last = last + 3
    if reader.copiedBytes > CALL_BYTES_MAX then
      readings[1] = index
      break
    end
  end
end
return readings`);

export const RELEASE_BY_RECIPE = script(`
${INSPECT_KEY_0}
${CLOCK_1}
${EXPIRY_2}
local WOKEN_MAX = 1000
local ownType = keyType(KEYS[1])
local expect = {
  value = function(it, kind) return kind == 'string' and holds(it.key, it.value) end,
  element = function(it, kind)
    if kind == 'zset' then return redis.call('ZSCORE', it.key, it.element) ~= false end
    if kind == 'set' then return redis.call('SISMEMBER', it.key, it.element) == 1 end
    if kind ~= 'hash' then return false end
    if (it.value or '') == '' then return redis.call('HEXISTS', it.key, it.element) == 1 end
    local length = redis.pcall('HSTRLEN', it.key, it.element)
    if type(length) == 'number' and length ~= #it.value then return false end
    return redis.call('HGET', it.key, it.element) == it.value
  end
}
local act = {
  delete = function(it) redis.call('DEL', it.key) end,
  remove = function(it)
    local kind = keyType(it.key)
    if kind == 'unknown' then error('unreadable') end
    if kind == 'hash' then redis.call('HDEL', it.key, it.element) end
    if kind == 'zset' then redis.call('ZREM', it.key, it.element) end
    if kind == 'set' then redis.call('SREM', it.key, it.element) end
    if kind == 'list' then redis.call('LREM', it.key, 0, it.element) end
  end,
  delete_if_only = function(it)
    if keyType(it.key) ~= 'hash' then return end
    if redis.call('HLEN', it.key) == redis.call('HEXISTS', it.key, it.field) then redis.call('DEL', it.key) end
  end,
  signal = function(it)
    redis.call('DEL', it.key)
    redis.call('LPUSH', it.key, it.item)
    redis.call('PEXPIRE', it.key, it.ttlMs)
  end,
  publish = function(it) redis.call('PUBLISH', it.channel, it.message) end,
  publish_to_each = function(it)
    local kind = keyType(it.queue)
    if kind == 'unknown' then error('unreadable') end
    if kind ~= 'list' then return end
    for _, item in ipairs(redis.call('LRANGE', it.queue, 0, WOKEN_MAX - 1)) do
      redis.call('PUBLISH', it.channel .. ':' .. item, it.message)
    end
  end
}
if ownType == 'none' then return 2 end
local recipe, entry = { expects = {}, steps = {} }, nil
for index = 2, #ARGV, 2 do
  local name, value = ARGV[index], ARGV[index + 1]
  if recipe[name] then
    entry = { kind = value }
    table.insert(recipe[name], entry)
  else
    entry[name] = value
  end
end
for _, it in ipairs(recipe.expects) do
  if not expect[it.kind](it, it.key == KEYS[1] and ownType or keyType(it.key)) then return 1 end
end
if ARGV[1] ~= 'any' and not expiresAtOneOf(KEYS[1], ARGV[1]) then return 1 end
local reply = { 0 }
for index, it in ipairs(recipe.steps) do
  if it.key == KEYS[1] then
    act[it.kind](it)
  elseif not pcall(act[it.kind], it) then
    reply[#reply + 1] = index
  end
end
return #reply > 1 and reply or 0`);
