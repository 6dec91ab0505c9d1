"""Caches of an item's stock, whose rebuild takes 50 ms."""

import time

from designs import MONITOR, design, lock_of, stock_of, under
from stores import cache, transaction


def rebuild(item):
    with transaction() as execute:
        stock = stock_of(execute, item)
    time.sleep(0.05)
    cache.set(f"goods:{item}", stock)
    return 0


def cached_or(item, miss):
    return 0 if cache.get(f"goods:{item}") else miss()


@design
def unlocked_cache(item, _):
    return cached_or(item, lambda: rebuild(item))


@design
def mutex_cache(item, user):
    return cached_or(item, lambda: under(lock_of(item), lambda: unlocked_cache(item, user)))


@design
def local_cache(item, user):
    with MONITOR:
        return unlocked_cache(item, user)


@design
def no_second_look(item, _):
    return cached_or(item, lambda: under(lock_of(item), lambda: rebuild(item)))
