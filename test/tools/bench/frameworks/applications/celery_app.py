"""Usage: python3 celery_app.py worker|beat"""

import sys

from celery import Celery
from jobs import SPEED, URL, work
from redis import Redis

app = Celery("shop", broker=URL, backend=URL)
app.conf.beat_schedule = {"feed": {"task": "import_feed", "schedule": 15 / SPEED}}
redis = Redis.from_url(URL)


@app.task(name="import_feed")
def import_feed() -> None:
    # Celery has no lock for tasks, so applications take their own.
    lock = redis.lock("lock:import-feed", timeout=600)
    if lock.acquire(blocking=False):
        work("celery", "feed")
        lock.release()


app.start(sys.argv[1:])
