"""Reads cached values. The process that finds one stale computes it again under a lock."""

import time

from dogpile.cache import make_region
from jobs import SPEED, URL, work

region = make_region().configure(
    "dogpile.cache.redis",
    expiration_time=30 / SPEED,
    arguments={"url": URL, "distributed_lock": True, "thread_local_lock": False},
)


@region.cache_on_arguments()
def load_prices(shop: int) -> int:
    work("dogpile", shop)
    return 100


while True:
    for shop in range(2):
        load_prices(shop)
        time.sleep(5 / SPEED)
