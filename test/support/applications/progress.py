"""Holds a redis-py lock for one job of each length. A job reports progress only for the given time."""

import sys
import time

import redis

url, name, reports_for, *lengths = sys.argv[1:]
client = redis.Redis.from_url(url)
for length in map(float, lengths):
    with client.lock(name, timeout=30) as lock:
        started = time.monotonic()
        while (age := time.monotonic() - started) < length:
            if age < float(reports_for):
                client.set(f"{lock.name}:redlock-progress", 1, ex=86400)
            time.sleep(min(length, 5))
            lock.reacquire()
