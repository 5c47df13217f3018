"""Waits for a redis-py lock and prints "acquired". Arguments: port, name, and one of crash, hang, overrun and once."""

import os
import sys
import time

import redis

port, name, behavior = sys.argv[1:]
lock = redis.Redis(port=int(port)).lock(name, timeout={"overrun": 1.5, "hang": 30}.get(behavior, 600))
while lock.acquire():
    print("acquired", flush=True)
    while behavior == "hang":
        time.sleep(1)
        lock.reacquire()
    if behavior != "overrun":
        os._exit(0)
    time.sleep(2.5)
    try:
        lock.release()
    except redis.exceptions.LockError:
        pass
