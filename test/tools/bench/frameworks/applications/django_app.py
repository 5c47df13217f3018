"""Threads that share one pool of connections and wait for one lock."""

import random
import threading
import time

from django.conf import settings
from django.core.cache import cache
from jobs import SPEED, URL, note, work

settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})


def keep_sending() -> None:
    while True:
        note("django-redis", "wait", "newsletter")
        with cache.lock("newsletter", timeout=600):
            work("django-redis", "newsletter")
        time.sleep(random.uniform(0, 90) / SPEED)


for _ in range(3):
    threading.Thread(target=keep_sending).start()
