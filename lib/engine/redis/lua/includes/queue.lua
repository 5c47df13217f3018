--[[
  The queue of a fair lock. `queue` is a sorted set of waiter IDs, scored by the start of the wait. `waiters` is a hash
  from ID to "token|alive until (ms, node's clock)|TTL of a key handed over (ms)|round".
]]

local function readWaiter(waiters, id)
  return string.match(redis.call('HGET', waiters, id) or '', '^(%x+)|(%d+)|(%d+)|(%d+)$')
end

local function removeWaiter(queue, waiters, id)
  redis.call('ZREM', queue, id)
  redis.call('HDEL', waiters, id)
end

-- Removes dead waiters from the front of the queue.
local function firstLiveWaiter(queue, waiters, now)
  while true do
    local id = redis.call('ZRANGE', queue, 0, 0)[1]
    if not id then return nil end
    local token, aliveUntil = readWaiter(waiters, id)
    if token and tonumber(aliveUntil) >= now then return id end
    removeWaiter(queue, waiters, id)
  end
end

-- Stores the waiter's token in the key and notifies it. This is not a vote: the waiter still has to acquire, and
-- without the message only does so later. Returns false when the server refuses the write.
local function handOver(resource, queue, waiters, id)
  local token, _, life, round = readWaiter(waiters, id)
  if not redis.pcall('SET', resource, token, 'PX', life).ok then return false end
  redis.call('ZREM', queue, id)
  redis.pcall('PUBLISH', 'redlock:{guard}:handed:' .. string.match(id, '^[^-]*'), id .. ' ' .. round)
  return true
end
