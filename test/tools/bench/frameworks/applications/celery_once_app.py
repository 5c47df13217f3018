"""Usage: python3 celery_once_app.py web|worker"""

import random
import signal
import sys
import threading

from celery import Celery
from celery_once import AlreadyQueued, QueueOnce
from jobs import SPEED, URL, finish, last_used, note

KEY = "qo_shop.tasks.sync"

app = Celery("shop", broker=URL)
app.conf.ONCE = {"backend": "celery_once.backends.Redis", "settings": {"url": URL}}
# The other Celery application may share the server, and has other tasks.
app.conf.task_default_queue = "shop"


@app.task(name="shop.tasks.sync", base=QueueOnce)
def sync() -> None:
    finish("celery-once", KEY)


if sys.argv[1] == "worker":
    app.start(["worker", "--concurrency=1", "--hostname=shop@%h"])
else:
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    while not stopping.wait(random.uniform(1, 5) / SPEED):
        try:
            sync.delay()
        except AlreadyQueued:
            continue
        # The last connection was the broker's, not the lock's.
        del last_used.address
        # The task has its lock from the moment it is queued.
        note("celery-once", "start", KEY)
