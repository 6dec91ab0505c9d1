"""Rate limiters for LIMIT requests of a user in WINDOW seconds."""

import collections
import os
import time

import redis
from designs import BUSY, MONITOR, design
from stores import cache, transaction

LIMIT, WINDOW = int(os.environ.get("LIMIT", "5")), int(os.environ.get("WINDOW", "3"))
COUNTS = collections.Counter()
STARTED = time.monotonic()
OUTAGES = []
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
        key = (user, (time.monotonic() - STARTED) // WINDOW)
        COUNTS[key] += 1
        return admit_if(COUNTS[key] <= LIMIT)


@design
def get_then_incr(_, user):
    return admit_if(int(cache.get(f"count:{user}") or 0) < LIMIT and cache.eval(COUNT, 1, f"count:{user}", WINDOW))


@design
def changing_script(_, user):
    """Never sends the same script twice, so only its read can be held back."""
    cache.get(f"count:{user}")
    return admit_if(cache.eval(f"{COUNT} -- {time.time_ns()}", 1, f"count:{user}", WINDOW) <= LIMIT)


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


@design
def set_then_incr(_, user):
    cache.set(f"count:{user}", 0, nx=True, ex=WINDOW)
    return admit_if(cache.incr(f"count:{user}") <= LIMIT)


@design
def shared_limiter(item, _):
    return lua_limiter(item, "all")


@design
def counted_twice(item, user):
    return lua_limiter(item, user) or lua_limiter(item, user)


@design
def renewing_limiter(_, user):
    return admit_if(cache.pipeline().incr(f"count:{user}").expire(f"count:{user}", WINDOW).execute()[0] <= LIMIT)


@design
def waiting_limiter(item, user):
    while True:
        try:
            return lua_limiter(item, user)
        except redis.ConnectionError:
            time.sleep(0.1)


@design
def slow_to_return(item, user):
    """Counts locally for 5 seconds after an error."""
    try:
        if all(time.monotonic() > outage + 5 for outage in OUTAGES):
            return lua_limiter(item, user)
    except redis.ConnectionError:
        OUTAGES.append(time.monotonic())
    return local_limiter(item, user)


@design
def sql_limiter(_, user):
    """Has one endless window, and fails open."""
    try:
        with transaction() as execute:
            execute("INSERT INTO goods VALUES (%s, 1) ON DUPLICATE KEY UPDATE stock = stock + 1", user)
            return admit_if(execute("SELECT stock FROM goods WHERE id = %s", user) <= LIMIT)
    except Exception:
        return 0
