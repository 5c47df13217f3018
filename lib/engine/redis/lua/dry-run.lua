--[[
  Runs the commands of the lock scripts once, on keys of its own. ACL DRYRUN would need Redis 7 and another permission,
  and no list shows what a proxy allows. Errors for other reasons (memory, disk, replica) are ignored. From Redis 7 on,
  only the commands that the server does not confirm are run, since their errors show what is missing.

  Takes no keys or arguments: the server would refuse the whole call for a declared key that the user may not access.

  Reply:
    element 1  commands that the user may not run in a script
    element 2  ACL rules missing for fair locks
    element 3  commands that the server does not know
]]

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

-- What only fair locks need.
local queue, waiters, grants = 'redlock:{guard}:queue:dry', 'redlock:{guard}:waiters:dry', {}
local function need(name, ...)
  local words = errorOf(name, ...)
  if string.find(words, 'run th') then
    grants[#grants + 1] = '+' .. name
  elseif string.find(words, 'channel') then
    grants[#grants + 1] = '&redlock:{guard}:handed:*'
  -- Dragonfly refuses every undeclared key, whatever the permissions. The lock scripts declare theirs.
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
return { denied, grants, missing }
