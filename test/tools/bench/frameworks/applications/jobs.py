"""The work and the log of the Python applications."""

import os
import random
import threading
import time

from redis.connection import Connection

URL = f"redis://{os.environ.get('REDIS_HOST', '127.0.0.1')}:{os.environ['REDIS_PORT']}"
SPEED = float(os.environ["SPEED"])

last_used = threading.local()
send = Connection.send_packed_command


def send_and_remember(self: Connection, *args: object, **options: object) -> None:
    """A pool does not tell which of its connections a thread has used."""
    send(self, *args, **options)
    last_used.address = "%s:%d" % self._sock.getsockname()


Connection.send_packed_command = send_and_remember


def note(subject: str, event: str, job: object) -> None:
    with open("log", "a") as log:
        log.write(f"{subject} {event} {job} {os.getpid()} {time.time() * 1000:.0f} {getattr(last_used, 'address', '')}\n")


def work(subject: str, job: object) -> None:
    note(subject, "start", job)
    finish(subject, job)


def finish(subject: str, job: object) -> None:
    for request, seconds in [("fault", 86400), ("slow", 20)]:
        try:
            os.unlink(f"{subject}.{request}")
        except FileNotFoundError:
            continue
        note(subject, request, job)
        time.sleep(seconds)
    time.sleep(random.uniform(0.5, 3))
    note(subject, "end", job)
