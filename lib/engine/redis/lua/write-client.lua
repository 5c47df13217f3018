--[[
  Writes a client's record and adds it to the index. Never shortens a TTL. Needs only SET: the rest is skipped where it is denied.

  Input:
    KEYS[1]  record
    KEYS[2]  index
    ARGV[1]  client ID
    ARGV[2]  record, JSON
    ARGV[3]  TTL, ms
    ARGV[4]  Unix time of the client, ms

  Reply:
    the record's TTL, ms
]]
--- @include "includes/clock"

local ttl = math.max(tonumber(ARGV[3]), tonumber(redis.pcall('PTTL', KEYS[1])) or 0)
redis.call('SET', KEYS[1], ARGV[2], 'PX', string.format('%.0f', ttl))

pcall(function()
  local indexTtl = string.format('%.0f', math.max(ttl, redis.call('PTTL', KEYS[2])))
  -- Fails before an index without a TTL can be created.
  redis.call('PEXPIRE', KEYS[2], indexTtl)
  local now = clockMs(true)
  if now == 0 then now = tonumber(ARGV[4]) end
  -- Each write adds one entry at most, so removing a few keeps the index bounded.
  local oldest = redis.call('ZRANGE', KEYS[2], 0, 15, 'WITHSCORES')
  for i = 1, #oldest, 2 do
    if tonumber(oldest[i + 1]) < now then redis.call('ZREM', KEYS[2], oldest[i]) end
  end
  redis.call('ZADD', KEYS[2], string.format('%.0f', now + ttl), ARGV[1])
  redis.call('PEXPIRE', KEYS[2], indexTtl)
end)

return ttl
