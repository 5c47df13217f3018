"""Prints its CLIENT INFO, waits for a line, then contends for a lock and prints each step. Arguments: port, library, and `careless` or not."""

import sys
import time

import redis

port, library, manner = sys.argv[1:]
if library == "django-redis":
    from django.conf import settings

    settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://127.0.0.1:{port}"}})
    from django.core.cache import cache

    client = cache.client.get_client()
    acquire, renew, release = lambda: cache.add("job", "true", 60), lambda: cache.touch("job", 60), lambda: cache.delete("job")
else:
    client = redis.Redis(port=int(port))
    lock = client.lock(":1:job", timeout=60)
    acquire, renew, release = lambda: lock.acquire(blocking=False), lock.reacquire, lambda: lock.release() or True

print(f"addr={client.client_info()['addr']}", flush=True)
sys.stdin.readline()
for turn in range(30):
    is_held = acquire()
    print("acquired" if is_held else "refused")
    if is_held:
        time.sleep(0.01)
        if renew():
            print("renewed")
    if (is_held or manner == "careless") and release():
        print("deleted")
    time.sleep(turn % 7 / 1000)
