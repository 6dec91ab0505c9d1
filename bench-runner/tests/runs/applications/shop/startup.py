"""Shops that need time or a companion. As a program, this is the consumer: startup.py SECONDS-FOR-EACH-ORDER."""

import itertools
import os
import sys
import time

from designs import SELL, SOLD, design, script, under
from stores import cache

REQUESTS = itertools.count()


@design
def warming(item, user):
    assert next(REQUESTS) >= 3, "still starting"
    return script(item, user)


@design
def handed_over(item, user):
    code = script(item, user)
    if code == SOLD:
        cache.xadd("sales", {"item": item, "user": user})
    return code


@design
def slow_hold(item, user):
    def sell():
        time.sleep(0.02)
        return cache.eval(SELL, 2, f"stock:{item}", f"buyers:{item}", user)

    return under(cache.lock(f"lock:{item}", timeout=10, sleep=0.002), sell)


if __name__ == "__main__":
    print(os.getpid())
    while True:
        for _, [(_, sale)] in cache.xreadgroup("writers", "one", {"sales": ">"}, count=1, block=200, noack=True):
            time.sleep(float(sys.argv[1]))
            cache.sadd(b"orders:" + sale[b"item"], sale[b"user"])
