--[[
  readKey returns the content of a key and its PTTL. The content is one of:

    string                           a value of at most VALUE_BYTES_MAX bytes; the usual case, so it has no table
    false                            no such key
    { type, size, READ, word, ... }  a collection, cut at ELEMENTS_MAX and ELEMENT_BYTES_MAX; a list has no words
    { type, size, TOO_LARGE }        a collection whose elements are too large for a lock
    { type, size, UNMEASURED }       a collection whose elements may have any size; only without `copiesUnmeasured`
    { type }                         any other type, a long string, or a collection that is left to ordinary commands

  The server serves nobody while a script copies bytes, so a collection is measured before its elements are copied.
  collection-reader.ts reads those that need a refused command, and those that may only seem large.
]]

local call = redis.call
local READ, TOO_LARGE, UNMEASURED = 0, 1, 2
local ELEMENTS_MAX = 16
local ELEMENT_BYTES_MAX = 4096
local LOCK_BYTES_MAX = ELEMENTS_MAX * ELEMENT_BYTES_MAX
-- Up to this memory, a collection may seem large because it was trimmed: see key-sizes.ts.
local TRIMMED_BYTES_MAX = 2 * 1024 * 1024
-- One byte more is copied, which shows that a string is longer.
local VALUE_BYTES_MAX, LAST_BYTE = 1024, '1024'
local SIZE_COMMANDS = { hash = 'HLEN', zset = 'ZCARD', list = 'LLEN', set = 'SCARD' }
local COMPACT_ENCODINGS = { listpack = true, listpackex = true, ziplist = true, intset = true }

-- Unless `isMixed`, keys are read as strings without asking for their type. The server counts a wrong guess as an
-- error, so guessing ends at the first key of another type.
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

-- Runs a command that an ACL or a managed server may lack, and returns nil then. The server logs each refusal, so it
-- is asked for the permission first where it can tell (Redis 7), and a refused command is not repeated in this call.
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

-- Runs a command without which the script cannot read this collection. `tryReadElements` catches the error.
local function callNeeded(reader, command, ...)
  local reply = callOptional(reader, command, ...)
  if reply == nil then error('refused') end
  return reply
end

-- Counts copied words. Returns them, or nil if one is too long to belong to a lock.
local function keepSmall(reader, words)
  local isSmall = true
  for _, word in ipairs(words) do
    reader.copiedBytes = reader.copiedBytes + #word
    isSmall = isSmall and #word <= ELEMENT_BYTES_MAX
  end
  return isSmall and words or nil
end

-- A long value is not copied, and is returned as an empty one.
local function readField(reader, key, field)
  local length = callNeeded(reader, 'HSTRLEN', key, field)
  if length == 0 or length > ELEMENT_BYTES_MAX then return '', length end
  reader.copiedBytes = reader.copiedBytes + length
  return callNeeded(reader, 'HGET', key, field), length
end

-- Redisson can keep many locks in one hash, with three fields each. Returns one of them.
local function oneOfManyLocks(reader, key)
  local fields = keepSmall(reader, callNeeded(reader, 'HRANDFIELD', key, ELEMENTS_MAX))
  if not fields then return nil end
  for _, field in ipairs(fields) do
    local name = string.match(field, '^([^:]+):')
    local owner = name and readField(reader, key, name) or ''
    if owner ~= '' then
      -- As Redisson names it today, and as it did before.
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

-- Reads a collection that is known to be small. `isTiny`: all of it fits into the reply.
local function readSmall(reader, key, kind, size, isTiny)
  if kind == 'zset' then return keepSmall(reader, callNeeded(reader, 'ZRANGE', key, 0, ELEMENTS_MAX - 1, 'WITHSCORES')) end
  if kind == 'set' then return keepSmall(reader, callNeeded(reader, 'SMEMBERS', key)) end
  if size > ELEMENTS_MAX then return oneOfManyLocks(reader, key) end
  if isTiny then return keepSmall(reader, callNeeded(reader, 'HGETALL', key)) end
  return readFieldByField(reader, key)
end

-- Copies one element, and the others only if that is small. No command reads a set or a hash by position.
local function readUnmeasured(reader, key, kind, size)
  if kind == 'zset' then return readMemberByMember(reader, key, size) end
  local sample = size > 1 and callOptional(reader, kind == 'set' and 'SRANDMEMBER' or 'HRANDFIELD', key, 1)
  if sample and not keepSmall(reader, sample) then return nil end
  return readSmall(reader, key, kind, size, false)
end

-- Returns READ and the words, or why there are none. Returns nothing to leave the key to ordinary commands.
local function readCollection(reader, key, kind, size)
  if size > ELEMENTS_MAX and kind == 'set' then return READ, {} end
  if size > ELEMENTS_MAX and kind == 'hash' then
    -- The field `mode` marks a Redisson read-write lock.
    local mode, length = readField(reader, key, 'mode')
    if length > 0 then return READ, { 'mode', mode } end
    if size % 3 ~= 0 then return READ, {} end
  end
  local bytes = callOptional(reader, 'MEMORY', 'USAGE', key, 'SAMPLES', ELEMENTS_MAX)
  -- A hash may be large because of its values alone, which are measured one by one.
  local mayBeLock = kind == 'hash' and reader.copiesUnmeasured
  if bytes and bytes * math.min(1, ELEMENTS_MAX / size) > LOCK_BYTES_MAX and not mayBeLock then
    if kind ~= 'list' and bytes <= TRIMMED_BYTES_MAX then return nil end
    return TOO_LARGE
  end
  -- No layout is a list.
  if kind == 'list' then return READ, {} end
  -- The samples of a sorted set are the members that are read. Those of a large hash are other fields.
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

-- PTTL comes first: it is cheaper than TYPE, and the only call for a key that no longer exists.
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
end
