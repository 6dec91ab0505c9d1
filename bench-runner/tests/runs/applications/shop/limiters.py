"""Rate limiters for 5 requests of a user in 3 seconds."""

import collections
import time

from designs import BUSY, MONITOR, design
from stores import cache

LIMIT, WINDOW = 5, 3
COUNTS = collections.Counter()
COUNT = """
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('EXPIRE', KEYS[1], ARGV[1]) end
return count"""


def admit_if(admitted):
    return 0 if admitted else BUSY


@design
def lua_limiter(_, user):
    return admit_if(cache.eval(COUNT, 1, f"count:{user}", WINDOW) <= LIMIT)


@design
def local_limiter(_, user):
    with MONITOR:
        key = (user, time.time() // WINDOW)
        COUNTS[key] += 1
        return admit_if(COUNTS[key] <= LIMIT)


@design
def get_then_incr(_, user):
    cache.set(f"count:{user}", 0, nx=True, ex=WINDOW)
    return admit_if(int(cache.get(f"count:{user}") or 0) < LIMIT and cache.incr(f"count:{user}"))


@design
def incr_then_expire(_, user):
    count = cache.incr(f"count:{user}")
    if count == 1:
        cache.expire(f"count:{user}", WINDOW)
    return admit_if(count <= LIMIT)


@design
def fragile_limiter(item, user):
    """Fails in a process that has served the local limiter, as if that had broken its pool."""
    assert not COUNTS
    return lua_limiter(item, user)
