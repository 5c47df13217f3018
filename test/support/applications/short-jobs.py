"""Runs jobs under redis-py locks behind Sentinel, and prints each acquisition and release as a line of JSON."""

import json
import random
import sys
import threading
import time

import redis

port, seed, *names = sys.argv[1:]
client = redis.Sentinel([("127.0.0.1", int(port))], socket_timeout=1).master_for("main", socket_timeout=1)


def log(**fields: object) -> None:
    sys.stdout.write(json.dumps({**fields, "at": time.time() * 1000}) + "\n")
    sys.stdout.flush()


def work(name: str, draw: random.Random) -> None:
    while True:
        lock = client.lock(name, timeout=30)
        try:
            if lock.acquire(blocking=False):
                token = lock.local.token.decode()
                log(step="acquired", resource=name, token=token)
                time.sleep(draw.uniform(0.2, 12))
                lock.release()
                log(step="released", resource=name, token=token)
        except redis.RedisError:
            pass
        time.sleep(draw.uniform(0.1, 1))


for index, name in enumerate(names):
    threading.Thread(target=work, args=(name, random.Random(f"{seed} {index}"))).start()
