"""Usage: python3 rq_app.py dispatch|work"""

import sys
import time
from datetime import timedelta

from jobs import SPEED, URL, note, work
from redis import Redis
from rq import Queue, Worker
from rq.scheduler import RQScheduler

heartbeat = RQScheduler.heartbeat


def renew_and_note(self: RQScheduler) -> None:
    heartbeat(self)
    note("rq", "lead", "scheduler")


RQScheduler.heartbeat = renew_and_note
queue = Queue(connection=Redis.from_url(URL))

if sys.argv[1] == "work":
    Worker([queue], connection=queue.connection).work(with_scheduler=True)
else:
    while True:
        queue.enqueue_in(timedelta(seconds=5), work, "rq", "reminder")
        time.sleep(15 / SPEED)
