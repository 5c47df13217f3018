--[[
  Releases a lock of any client by a recipe from layouts/. If all expectations are met, every step runs; otherwise none.

  Errors in steps on anything but the lock's key are reported, not raised. The user may lack permission to publish (a new
  Redis 7 user has no channels) or to use the client's helper keys, and a script does not undo earlier writes: the lock
  would be released and the reply an error. Only the lock's key is declared, because the server refuses the whole call
  for any key that is not permitted.

  Input:
    KEYS[1]    the lock's key
    ARGV[1]    accepted expiry times, comma-separated, or 'any'
    ARGV[2..]  name and value pairs: 'expects' or 'steps' with a kind begins an entry, and its fields follow.
               Not JSON, because Debian 11's Redis 6.0 has no cjson.

  Reply:
    0                 released
    { 0, step, ... }  released, but these steps failed, counted from 1
    1                 an expectation is not met
    2                 no such key
]]
--- @include "../../engine/redis/lua/includes/inspect-key"
--- @include "includes/expiry"

-- At most this many waiters are notified. Their clients notify the others.
local WOKEN_MAX = 1000

local ownType = keyType(KEYS[1])

local expect = {
  value = function(it, kind) return kind == 'string' and holds(it.key, it.value) end,
  element = function(it, kind)
    if kind == 'zset' then return redis.call('ZSCORE', it.key, it.element) ~= false end
    if kind == 'set' then return redis.call('SISMEMBER', it.key, it.element) == 1 end
    if kind ~= 'hash' then return false end
    -- A long value was read as an empty one.
    if (it.value or '') == '' then return redis.call('HEXISTS', it.key, it.element) == 1 end
    -- The field may have been replaced by a large one, which must not be copied.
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
return #reply > 1 and reply or 0
