--[[
  Releases a fair lock, or removes a waiter that gives up. A key that has expired, or holds this or an earlier token of
  the waiter, is handed to the first in the queue. If the waiter has acquired again since this release was first sent,
  it keeps its position and what it got.

  Input:
    KEYS[1]  resource
    KEYS[2]  queue
    KEYS[3]  waiters
    ARGV[1]  token
    ARGV[2]  waiter ID
    ARGV[3]  its last round

  Reply:
    0                                    released
    1                                    the key was missing
    { index, type, value or nil, PTTL }  KEYS[index] holds something else
]]
--- @include "includes/clock"
--- @include "includes/inspect-key"
--- @include "includes/queue"

local resource, queue, waiters = KEYS[1], KEYS[2], KEYS[3]
local own, _, _, last = readWaiter(waiters, ARGV[2])
if last and tonumber(last) > tonumber(ARGV[3]) then own = nil else removeWaiter(queue, waiters, ARGV[2]) end
local kind = keyType(resource)
local isOwn = kind == 'string' and (holds(resource, ARGV[1]) or own and holds(resource, own))
if kind ~= 'none' and not isOwn then return { 1, describeKey(resource, kind) } end
local head = firstLiveWaiter(queue, waiters, clockMs())
if not (head and handOver(resource, queue, waiters, head)) and isOwn then redis.call('DEL', resource) end
return isOwn and 0 or 1
