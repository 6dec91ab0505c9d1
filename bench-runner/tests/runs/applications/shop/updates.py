"""Cached stocks. The user `reader` gets the stock as the code, and any other user is the stock to write."""

import os
import time

import redis
from designs import design, stock_of
from stores import transaction

# It has no timeout, so that a write that is held back arrives before the lock is released.
cache = redis.Redis.from_url(os.environ.get("REDIS_URL", "redis://"), socket_timeout=None)


def aside(item, user, key="goods", early=None, late="goods"):
    """A writer evicts the key `early` before its commit, and `late` after it."""
    if user != "reader":
        with transaction() as execute:
            execute("UPDATE goods SET stock = %s WHERE id = %s", int(user), item)
            if early:
                cache.delete(f"{early}:{item}")
        return late and cache.delete(f"{late}:{item}")
    if (stock := cache.get(f"{key}:{item}")) is None:
        with transaction() as execute:
            stock = stock_of(execute, item)
        cache.set(f"{key}:{item}", stock, ex=600)
    return int(stock)


design(aside)


@design
def locked_aside(item, user):
    with cache.lock(f"lock:{item}", timeout=60, sleep=0.005):
        return aside(item, user)


@design
def early_eviction(item, user):
    return aside(item, user, early="goods", late=None)


@design
def other_key(item, user):
    return aside(item, user, late="good")


@design
def own_copy(item, user):
    return aside(item, user, key=os.getpid(), late=os.getpid())


@design
def stamp_after_query(item, user):
    """An entry counts only if it is newer than the last update, but its time is taken after its query."""
    if user != "reader":
        with transaction() as execute:
            execute("UPDATE goods SET stock = %s WHERE id = %s", int(user), item)
        return int(cache.set(f"changed:{item}", time.time()))
    changed, entry = cache.get(f"changed:{item}"), cache.get(f"goods:{item}")
    if entry and float(entry.split()[0]) > float(changed or 0):
        return int(entry.split()[1])
    with transaction() as execute:
        stock = stock_of(execute, item)
    cache.set(f"goods:{item}", f"{time.time()} {stock}")
    return stock
