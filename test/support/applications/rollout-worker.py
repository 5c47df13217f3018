"""Takes a redis-py lock in turns, and logs each hold. Arguments: port, name, and the seconds of work and of pause."""

import json
import random
import sys
import time

import redis

port, name, work, pause = sys.argv[1:]
client = redis.Redis(port=int(port))


def log(event):
    print(json.dumps({"event": event, "at": time.time() * 1000}), flush=True)


while True:
    time.sleep(float(pause) * (0.5 + random.random()))
    try:
        lock = client.lock(name, timeout=2 * float(work) + 5)
        if not lock.acquire(blocking=False):
            continue
        log("start")
        time.sleep(float(work))
        log("end")
        lock.release()
    except redis.exceptions.LockNotOwnedError:
        log("lost")
    except redis.exceptions.RedisError:
        pass
