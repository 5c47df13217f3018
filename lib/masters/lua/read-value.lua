--[[
  Reads the first elements of a collection, and cuts long ones on the server.

  Input:
    KEYS[1]  key
    ARGV[1]  its type: hash, set, zset or list
    ARGV[2]  most elements to return
    ARGV[3]  most bytes to return of each word
    ARGV[4]  largest hash or set whose names are listed in full
    ARGV[5]  bytes after which no more values are copied

  Reply:
    { size, start of word, length of word, ... }  a hash has two words per field, a sorted set two per member
]]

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

-- Sorted, so that equal keys on two nodes give equal replies.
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
return reply
