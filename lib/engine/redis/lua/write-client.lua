--[[
  Writes a client's record and adds it to the index. Needs only SET: the rest is skipped where it is denied.

  Input:
    KEYS[1]  record
    KEYS[2]  index
    ARGV[1]  client ID
    ARGV[2]  record, JSON
    ARGV[3]  TTL, ms
    ARGV[4]  Unix time of the client, ms
    ARGV[5]  a longer TTL that the record already has is kept up to this one, ms

  Reply:
    the record's TTL, ms
]]
--- @include "includes/clock"

local before = tonumber(redis.pcall('PTTL', KEYS[1])) or -2
local ttl = math.max(tonumber(ARGV[3]), math.min(before, tonumber(ARGV[5])))
-- Only the text changes, so the index is right. Without the tolerance, the time in transit would count as a change.
local isSame = before > 0 and math.abs(ttl - before) < 1000
if isSame then ttl = before end
redis.call('SET', KEYS[1], ARGV[2], 'PX', string.format('%.0f', ttl))
if isSame then return ttl end

pcall(function()
  local now = clockMs(true)
  if now == 0 then now = tonumber(ARGV[4]) end
  -- The index lasts as long as its last entry.
  local newest, longest = redis.call('ZRANGE', KEYS[2], -2, -1, 'WITHSCORES'), ttl
  for i = 1, #newest, 2 do
    if newest[i] ~= ARGV[1] then longest = math.max(longest, math.min(tonumber(newest[i + 1]) - now, 1e13)) end
  end
  local indexTtl = string.format('%.0f', longest)
  -- Fails before an index without a TTL can be created.
  redis.call('PEXPIRE', KEYS[2], indexTtl)
  redis.call('ZADD', KEYS[2], string.format('%.0f', now + ttl), ARGV[1])
  if #newest == 0 then return redis.call('PEXPIRE', KEYS[2], indexTtl) end
  -- Each write adds one entry at most, so removing a few keeps the index bounded.
  local oldest, expired = redis.call('ZRANGE', KEYS[2], 0, 15, 'WITHSCORES'), {}
  for i = 1, #oldest, 2 do
    if tonumber(oldest[i + 1]) < now then expired[#expired + 1] = oldest[i] end
  end
  if #expired > 0 then redis.call('ZREM', KEYS[2], unpack(expired)) end
end)

return ttl
