"""Holds locks with redis-py, and prints each hold as JSON. Arguments: port, then resource:work in seconds:TTL in seconds for each hold."""

import json
import sys
import time

import redis

client = redis.Redis(port=int(sys.argv[1]))
for plan in sys.argv[2:]:
    resource, work, ttl = plan.rsplit(":", 2)
    lock = client.lock(resource, timeout=float(ttl))
    lock.acquire()
    started = time.time()
    time.sleep(float(work))
    try:
        lock.release()
        end, ended = "released", time.time()
    except redis.exceptions.LockError:
        end, ended = "expired", started + float(ttl)
    print(json.dumps({"resource": resource, "startedAt": 1000 * started, "endedAt": 1000 * ended, "end": end}), flush=True)
