"""Takes a django-redis lock at least 160 times, until a line arrives on stdin. Then keeps it until it is killed."""

import select
import sys
import time

from django.conf import settings
from django.core.cache import cache

url, name, pause = sys.argv[1:]
settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": url}})

holds = 0
while holds < 160 or not select.select([sys.stdin], [], [], 0)[0]:
    with cache.lock(name):
        time.sleep(0.02)
    time.sleep(float(pause))
    holds += 1
with cache.lock(name):
    print("holding", flush=True)
    sys.stdin.read()
