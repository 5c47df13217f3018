import { ELEMENT_BYTES_MAX, ELEMENTS_MAX, VALUE_BYTES_MAX } from "../master";
import { ADMISSION } from "./admission";
import { BATCH } from "./batch-script";
import { EXPIRY_FUNCTIONS } from "./expiry-script";
import { ACQUIRE_FENCED, RAISE_FENCE } from "./fence-scripts";
import { type Script, script } from "./script";
import { VERB_SCRIPTS } from "./verb-scripts";

/**
 * Replaces the value if it is the one that was read before; the remaining time stays. Without SET KEEPTTL, which Redis 5 does not have. The clock
 * does not advance within a script, so PTTL is exact.
 *
 * Input:  KEYS[1] key; ARGV[1] value read before, ARGV[2] replacement; ARGV[3] optional JSON list of accepted expiry times
 * Output: 0 replaced | 1 holds something else | 2 no such key
 */
export const COMPARE_AND_SWAP = script(`${EXPIRY_FUNCTIONS}
local kind = kindOf(KEYS[1])
if kind == 'none' then return 2 end
if kind ~= 'string' or not holds(KEYS[1], ARGV[1]) then return 1 end
if ARGV[3] and not expiresAtOneOf(KEYS[1], cjson.decode(ARGV[3])) then return 1 end
local remaining = redis.call('PTTL', KEYS[1])
if remaining < 0 then
  redis.call('SET', KEYS[1], ARGV[2])
else
  redis.call('SET', KEYS[1], ARGV[2], 'PX', math.max(remaining, 1))
end
return 0
`);

/**
 * look(key) returns the content of a key and its PTTL. The content is: a string of at most VALUE_BYTES_MAX bytes as it is; false without a key;
 * { type, size, element, … } for a hash, sorted set, list or set, see `Elements`; { type } for anything else.
 *
 * Limits: at most ELEMENTS_MAX elements, and ELEMENT_BYTES_MAX bytes of them. A longer value of a field is not copied. A hash in compact encoding has
 * short values only, so one command reads it; most hashes on a shared server are not locks. Redisson can keep any number of locks in one hash, with
 * three fields for each: of such a hash one lock is returned, found by the field names, which needs Redis 6.2.
 *
 * Cost: nearly every key is a short string, so a string is returned without a table around it. A key that no longer exists costs one call, since PTTL
 * is cheaper than TYPE. One byte more than VALUE_BYTES_MAX is copied, which shows that a string is longer.
 *
 * ARGV[1] is 1 where keys of other types exist. Otherwise each key is read as a string without asking for its type. The server counts a wrong guess
 * as an error, so that ends with the first key of another type.
 *
 * A key that the user may not read is { 'unknown' }; one whose content he may not read is { type }. Neither fails the call. The server writes each
 * refusal to its ACL log, so content of one type is tried once per call.
 */
const LOOK = `
local call = redis.call
local isMixed, hasObject = ARGV[1] == '1', true
local function oneOfManyLocks(key)
  local fields = redis.pcall('HRANDFIELD', key, ${ELEMENTS_MAX})
  for _, field in ipairs(fields) do
    local name = string.match(field, '^([^:]+):')
    local length = name and call('HSTRLEN', key, name) or 0
    if length > 0 and length <= ${ELEMENT_BYTES_MAX} then
      local owner = call('HGET', key, name)
      -- As Redisson names it today, and as it did before.
      for _, count in ipairs({ name .. ':' .. owner .. ':lock_count', name .. ':lock_count' }) do
        if call('HEXISTS', key, count) == 1 then return { name, owner, count, '1' } end
      end
    end
  end
  return {}
end
local function wordsOf(key, kind)
  local last = ${ELEMENTS_MAX} - 1
  if kind == 'zset' then return call('ZCARD', key), call('ZRANGE', key, 0, last, 'WITHSCORES') end
  if kind == 'list' then return call('LLEN', key), call('LRANGE', key, 0, last) end
  if kind == 'set' then
    local size = call('SCARD', key)
    return size, size <= ${ELEMENTS_MAX} and call('SMEMBERS', key) or {}
  end
  local size, words = call('HLEN', key), {}
  -- Some managed servers lack OBJECT.
  local encoding = hasObject and size <= ${ELEMENTS_MAX} and redis.pcall('OBJECT', 'ENCODING', key)
  if type(encoding) == 'table' then hasObject = false end
  if encoding == 'listpack' or encoding == 'ziplist' then return size, call('HGETALL', key) end
  for _, field in ipairs(size <= ${ELEMENTS_MAX} and call('HKEYS', key) or { 'mode' }) do
    local length = call('HSTRLEN', key, field)
    if size <= ${ELEMENTS_MAX} or length > 0 then
      words[#words + 1] = field
      words[#words + 1] = length <= ${ELEMENT_BYTES_MAX} and call('HGET', key, field) or ''
    end
  end
  if #words == 0 and size % 3 == 0 then words = oneOfManyLocks(key) end
  return size, words
end
local function elementsOf(key, kind)
  local size, words = wordsOf(key, kind)
  local found, bytes = { kind, size }, 0
  for _, word in ipairs(words) do
    bytes = bytes + #word
    if bytes > ${ELEMENT_BYTES_MAX} then break end
    found[#found + 1] = word
  end
  return found
end
local isUnread = {}
local function contentOf(key, kind)
  if isUnread[kind] then return { kind } end
  local isRead, found = pcall(elementsOf, key, kind)
  isUnread[kind] = not isRead
  return isRead and found or { kind }
end
local function look(key)
  local remaining = redis.pcall('PTTL', key)
  if type(remaining) == 'table' then
    if not string.find(remaining.err, 'access') then error(remaining.err) end
    return { 'unknown' }, -1
  end
  if remaining == -2 then return false, -2 end
  local found = not isMixed and redis.pcall('GETRANGE', key, '0', '${VALUE_BYTES_MAX}')
  if type(found) ~= 'string' then
    local kind = call('TYPE', key).ok
    isMixed = isMixed or kind ~= 'string'
    if kind == 'hash' or kind == 'zset' or kind == 'list' or kind == 'set' then return contentOf(key, kind), remaining end
    if kind ~= 'string' then return { kind }, remaining end
    found = call('GETRANGE', key, '0', '${VALUE_BYTES_MAX}')
  end
  if #found > ${VALUE_BYTES_MAX} then found = { 'string' } end
  return found, remaining
end
`;

/**
 * Reads keys in one atomic step. The keys are not in KEYS: the server would refuse the whole call of a user who may only read.
 *
 * Input:  ARGV[1] see LOOK, then the keys
 * Output: { content, PTTL, … } in the order of the keys
 */
export const READ = script(`
${LOOK.trim()}
local readings = {}
for index = 2, #ARGV do readings[2 * index - 3], readings[2 * index - 2] = look(ARGV[index]) end
return readings
`);

/**
 * One step of SCAN that also reads the keys found, in one round trip.
 *
 * Input:  ARGV[1] see LOOK, ARGV[2] cursor, ARGV[3] pattern, ARGV[4] count, then the prefixes of the keys to read; none = all
 * Output: { cursor, key, content, PTTL, … }
 */
export const SCAN = script(`
${LOOK.trim()}
local step = call('SCAN', ARGV[2], 'MATCH', ARGV[3], 'COUNT', ARGV[4])
local takesAll = #ARGV == 4
local function isWanted(key)
  for index = 5, #ARGV do
    if string.sub(key, 1, #ARGV[index]) == ARGV[index] then return true end
  end
  return false
end
local readings, last = { step[1] }, 1
for _, key in ipairs(step[2]) do
  if takesAll or isWanted(key) then
    readings[last + 1] = key
    readings[last + 2], readings[last + 3] = look(key)
    last = last + 3
  end
end
return readings
`);

/**
 * Checks whether the node may vote, and updates its marker. Starts the quarantine of a node that may have lost votes, or whose clock is wrong. If a
 * drained node has a wrong clock its receipt is deleted, so that it is quarantined when it is undrained.
 *
 * Input:  as a vote without resources; ARGV[1] clock when the clock is wrong, else empty, ARGV[2] 0
 * Output: { 0, admitted | quarantined | drained | unverified | config, number, text, longest TTL }
 */
export const ADMIT = script(`
${ADMISSION.trim()}
local barring = barred()
if ARGV[1] ~= '' and barring and barring[2] == 'drained' then
  redis.call('DEL', beside('drain'))
  return barring
end
if ARGV[1] ~= '' and (not barring or barring[2] == 'quarantined') then
  untilAt, cause = at + pauseFor(high), ARGV[1]
  marked(redis.call)
  return answer('quarantined', untilAt - at, cause)
end
if barring then return barring end
note(0)
return answer('admitted', 0, '')
`);

/** Loaded when the connection of the votes opens, so that the first vote needs one round trip. */
export const LOCK_SCRIPTS: readonly Script[] = [...VERB_SCRIPTS, ACQUIRE_FENCED, RAISE_FENCE, BATCH];
