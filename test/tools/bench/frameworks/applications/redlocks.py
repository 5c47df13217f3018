"""A worker of the Redlock subjects, as described in redlocks/worker.ts. Arguments: LIBRARY KEY TTL_MS."""

import asyncio
import os
import sys
import time

LIBRARY, KEY, TTL_MS = sys.argv[1], sys.argv[2], int(sys.argv[3])
NODES = [{"host": "127.0.0.1", "port": int(port)} for port in os.environ["REDIS_PORT"].split(",")]


def open_pottery():
    from pottery import Redlock
    from redis import Redis

    # Pottery puts this prefix before the name.
    name = KEY.removeprefix("redlock:")
    lock = Redlock(key=name, masters={Redis(**node) for node in NODES}, auto_release_time=TTL_MS / 1000)
    return lock.acquire, lambda _: lock.extend(), lambda _: lock.release()


def open_redlock_py():
    from redlock import Redlock

    locks = Redlock(NODES)
    return lambda: locks.lock(KEY, TTL_MS), None, locks.unlock


def open_aioredlock():
    import setuptools  # Provides distutils, which aioredis imports.
    from aioredlock import Aioredlock

    loop = asyncio.new_event_loop()
    asyncio.set_event_loop(loop)
    run = loop.run_until_complete
    locks = Aioredlock(NODES, retry_count=8)

    async def acquire():
        try:
            return await locks.lock(KEY, TTL_MS / 1000)
        except Exception:
            # After a failure, it cleans up in a task, which needs the loop to keep running.
            await asyncio.sleep(0.2)
            raise

    return lambda: run(acquire()), lambda lock: run(locks.extend(lock, TTL_MS / 1000)), lambda lock: run(locks.unlock(lock))


def note(event: str) -> None:
    print(event, int(time.time() * 1000), flush=True)


def call(step, *args):
    try:
        return step(*args)
    except Exception as error:
        print(repr(error)[:200], file=sys.stderr)
        return None


acquire, extend, release = {"pottery": open_pottery, "redlock-py": open_redlock_py, "aioredlock": open_aioredlock}[LIBRARY]()
note("idle")
for line in sys.stdin:
    hold_ms, extends = map(int, line.split())
    note("wait")
    lock = call(acquire)
    note("grant" if lock else "give_up")
    if lock:
        time.sleep(hold_ms / 2000)
        if extends and extend:
            note("extend")
            call(extend, lock)
        time.sleep(hold_ms / 2000)
        note("release")
        call(release, lock)
    note("idle")
