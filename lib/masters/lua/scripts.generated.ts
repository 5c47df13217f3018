// Generated from the .lua files by `npm run lua`. Do not edit.
import { script } from "@/lib/engine/redis/node-api";

export const COMPARE_AND_SWAP = script(`
local function keyType(key)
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
end
local function clockMs(isOptional)
  local time = (isOptional and redis.pcall or redis.call)('TIME')
  if time.err then return 0 end
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
local function expiresAt(key)
  if redis.call('PTTL', key) < 0 then return redis.call('PTTL', key) end
  for attempt = 1, 5 do
    local now = clockMs()
    local remaining = redis.call('PTTL', key)
    if clockMs() == now or attempt == 5 then return now + remaining end
  end
end
local function expiresAtOneOf(key, times)
  local EXPIRY_TOLERANCE_MS = 1
  local actual = expiresAt(key)
  for time in string.gmatch(times, '[^,]+') do
    if math.abs(actual - tonumber(time)) <= EXPIRY_TOLERANCE_MS then return true end
  end
  return false
end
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
local function clockMs(isOptional)
  local time = (isOptional and redis.pcall or redis.call)('TIME')
  if time.err then return 0 end
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
local function expiresAt(key)
  if redis.call('PTTL', key) < 0 then return redis.call('PTTL', key) end
  for attempt = 1, 5 do
    local now = clockMs()
    local remaining = redis.call('PTTL', key)
    if clockMs() == now or attempt == 5 then return now + remaining end
  end
end
local function expiresAtOneOf(key, times)
  local EXPIRY_TOLERANCE_MS = 1
  local actual = expiresAt(key)
  for time in string.gmatch(times, '[^,]+') do
    if math.abs(actual - tonumber(time)) <= EXPIRY_TOLERANCE_MS then return true end
  end
  return false
end
return expiresAt(KEYS[1])`);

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

export const READ_VALUE = script(`
local call, key, kind = redis.call, KEYS[1], ARGV[1]
local elementsMax, bytesMax, listedMax = tonumber(ARGV[2]), tonumber(ARGV[3]), tonumber(ARGV[4])
local bytesLeft = tonumber(ARGV[5])
local size = call(({ hash = 'HLEN', set = 'SCARD', zset = 'ZCARD', list = 'LLEN' })[kind], key)
local reply = { size }
local function add(word, length)
  bytesLeft = bytesLeft - #word
  reply[#reply + 1] = string.sub(word, 1, bytesMax)
  reply[#reply + 1] = length or #word
end
local function listNames()
  local names
  if size <= listedMax then
    names = call(kind == 'hash' and 'HKEYS' or 'SMEMBERS', key)
  elseif kind == 'hash' then
    names = call('HRANDFIELD', key, elementsMax)
  else
    names = call('SSCAN', key, 0, 'COUNT', elementsMax)[2]
  end
  table.sort(names)
  return { unpack(names, 1, math.min(#names, elementsMax)) }
end
if kind == 'hash' or kind == 'set' then
  for _, name in ipairs(listNames()) do
    add(name)
    if kind == 'hash' then
      local length = call('HSTRLEN', key, name)
      add(length <= math.max(bytesLeft, bytesMax) and call('HGET', key, name) or '', length)
    end
  end
  return reply
end
for index = 0, math.min(size, elementsMax) - 1 do
  if bytesLeft <= 0 then break end
  local words = kind == 'list' and call('LRANGE', key, index, index) or call('ZRANGE', key, index, index, 'WITHSCORES')
  for _, word in ipairs(words) do add(word) end
end
return reply`);

export const READ = script(`
local call = redis.call
local ELEMENTS_MAX = 16
local ELEMENT_BYTES_MAX = 4096
local VALUE_BYTES_MAX, LAST_BYTE = 1024, '1024'
local function newReader(isMixed) return { isMixed = isMixed, hasObject = true, isUnread = {} } end
local function oneOfManyLocks(key)
  local fields = redis.pcall('HRANDFIELD', key, ELEMENTS_MAX)
  for _, field in ipairs(fields) do
    local name = string.match(field, '^([^:]+):')
    local length = name and call('HSTRLEN', key, name) or 0
    if length > 0 and length <= ELEMENT_BYTES_MAX then
      local owner = call('HGET', key, name)
      for _, count in ipairs({ name .. ':' .. owner .. ':lock_count', name .. ':lock_count' }) do
        if call('HEXISTS', key, count) == 1 then return { name, owner, count, '1' } end
      end
    end
  end
  return {}
end
local function readCollection(reader, key, kind)
  local last = ELEMENTS_MAX - 1
  if kind == 'zset' then return call('ZCARD', key), call('ZRANGE', key, 0, last, 'WITHSCORES') end
  if kind == 'list' then return call('LLEN', key), call('LRANGE', key, 0, last) end
  if kind == 'set' then
    local size = call('SCARD', key)
    return size, size <= ELEMENTS_MAX and call('SMEMBERS', key) or {}
  end
  local size, words = call('HLEN', key), {}
  local encoding = reader.hasObject and size <= ELEMENTS_MAX and redis.pcall('OBJECT', 'ENCODING', key)
  if type(encoding) == 'table' then reader.hasObject = false end
  if encoding == 'listpack' or encoding == 'ziplist' then return size, call('HGETALL', key) end
  for _, field in ipairs(size <= ELEMENTS_MAX and call('HKEYS', key) or { 'mode' }) do
    local length = call('HSTRLEN', key, field)
    if size <= ELEMENTS_MAX or length > 0 then
      words[#words + 1] = field
      words[#words + 1] = length <= ELEMENT_BYTES_MAX and call('HGET', key, field) or ''
    end
  end
  if #words == 0 and size % 3 == 0 then words = oneOfManyLocks(key) end
  return size, words
end
local function readElements(reader, key, kind)
  local size, words = readCollection(reader, key, kind)
  local found, bytes = { kind, size }, 0
  for _, word in ipairs(words) do
    bytes = bytes + #word
    if bytes > ELEMENT_BYTES_MAX then break end
    found[#found + 1] = word
  end
  return found
end
local function tryReadElements(reader, key, kind)
  if reader.isUnread[kind] then return { kind } end
  local isRead, found = pcall(readElements, reader, key, kind)
  reader.isUnread[kind] = not isRead
  return isRead and found or { kind }
end
local function readKey(reader, key)
  local remaining = call('PTTL', key)
  if remaining == -2 then return false, -2 end
  local found = not reader.isMixed and redis.pcall('GETRANGE', key, '0', LAST_BYTE)
  if type(found) ~= 'string' then
    local kind = call('TYPE', key).ok
    reader.isMixed = reader.isMixed or kind ~= 'string'
    if kind == 'hash' or kind == 'zset' or kind == 'list' or kind == 'set' then return tryReadElements(reader, key, kind), remaining end
    if kind ~= 'string' then return { kind }, remaining end
    found = call('GETRANGE', key, '0', LAST_BYTE)
  end
  if #found > VALUE_BYTES_MAX then found = { 'string' } end
  return found, remaining
end
local TOKEN_BYTES_MIN, LAST_SHORT_BYTE = 16, '15'
local SHORT_TOKEN_BYTES_MIN, TIME_DIGITS = 10, 13
local MIXED, TIME = '%d[%a.]', string.rep('%d', TIME_DIGITS)
local reader = newReader(ARGV[1] == '1')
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
local readings, last = {}, 0
for index = 1, #keys do
  if byte(required, index) ~= OPTIONAL or not isSkipped(keys[index]) then
    readings[last + 1] = index
    readings[last + 2], readings[last + 3] = readKey(reader, keys[index])
    last = last + 3
  end
end
return readings`);

export const RELEASE_BY_RECIPE = script(`
local function keyType(key)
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
end
local function clockMs(isOptional)
  local time = (isOptional and redis.pcall or redis.call)('TIME')
  if time.err then return 0 end
  return time[1] * 1000 + math.floor(time[2] / 1000)
end
local function expiresAt(key)
  if redis.call('PTTL', key) < 0 then return redis.call('PTTL', key) end
  for attempt = 1, 5 do
    local now = clockMs()
    local remaining = redis.call('PTTL', key)
    if clockMs() == now or attempt == 5 then return now + remaining end
  end
end
local function expiresAtOneOf(key, times)
  local EXPIRY_TOLERANCE_MS = 1
  local actual = expiresAt(key)
  for time in string.gmatch(times, '[^,]+') do
    if math.abs(actual - tonumber(time)) <= EXPIRY_TOLERANCE_MS then return true end
  end
  return false
end
local WOKEN_MAX = 1000
local expect = {
  value = function(it) return keyType(it.key) == 'string' and holds(it.key, it.value) end,
  element = function(it)
    local kind = keyType(it.key)
    if kind == 'zset' then return redis.call('ZSCORE', it.key, it.element) ~= false end
    if kind == 'set' then return redis.call('SISMEMBER', it.key, it.element) == 1 end
    if kind ~= 'hash' then return false end
    if (it.value or '') == '' then return redis.call('HEXISTS', it.key, it.element) == 1 end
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
if keyType(KEYS[1]) == 'none' then return 2 end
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
  if not expect[it.kind](it) then return 1 end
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
