--[[
  Hands a free key to the first in the queue, after a release that ignored the queue. It is a separate call, because a
  user without permissions for the queue must still be able to release.

  Input:
    KEYS[1]  resource
    KEYS[2]  queue
    KEYS[3]  waiters

  Reply:
    0  handed over
    1  the key is held, the queue is empty, or the write was refused
]]
--- @include "includes/clock"
--- @include "includes/inspect-key"
--- @include "includes/queue"

local resource, queue, waiters = KEYS[1], KEYS[2], KEYS[3]
if keyType(resource) ~= 'none' then return 1 end
local head = firstLiveWaiter(queue, waiters, clockMs())
return head and handOver(resource, queue, waiters, head) and 0 or 1
