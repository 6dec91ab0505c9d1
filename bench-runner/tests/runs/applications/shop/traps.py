"""Sales whose mistakes show only in particular cases, and correct ones that are hard to trace."""

import contextlib
import itertools
import os
import threading
import time
import uuid

import redis
from designs import (
    BUSY,
    ORDERED,
    SOLD,
    SOLD_OUT,
    deduct,
    design,
    has_ordered,
    lock_of,
    order,
    script,
    under,
    unlocked,
)
from stores import cache, transaction

REQUESTS = itertools.count()
RESUME = {}
ENQUEUE = """
if redis.call('SISMEMBER', 'buyers:' .. ARGV[1], ARGV[2]) == 1 then return 40002 end
if redis.call('DECR', 'stock:' .. ARGV[1]) < 0 then return 40001 end
redis.call('SADD', 'buyers:' .. ARGV[1], ARGV[2])
redis.call('XADD', 'orders', '*', 'order', ARGV[1] .. ' ' .. ARGV[2])
return 0"""


def take(execute, item, user):
    return order(execute, item, user) if deduct(execute, item) else SOLD_OUT


@design
def unlocked_limit(item, user):
    with transaction() as execute:
        return ORDERED if has_ordered(execute, item, user) else take(execute, item, user)


@design
def no_limit(item, user):
    with transaction() as execute:
        return under(lock_of(item), lambda: take(execute, item, user))


@design
def careless_user_lock(item, user):
    """The lock has no TTL, its key differs in its letters, and it is skipped when Redis fails."""
    key = uuid.uuid5(uuid.NAMESPACE_OID, user).hex
    with contextlib.suppress(redis.RedisError):
        if not cache.setnx(key, "held"):
            return BUSY
    try:
        return unlocked_limit(item, user)
    finally:
        with contextlib.suppress(redis.RedisError):
            cache.delete(key)


@design
def stale_copy(item, user):
    """Decides by Redis, and copies the new stock to the database afterwards."""
    left = cache.decr(f"stock:{item}")
    if left < 0:
        return SOLD_OUT
    with transaction() as execute:
        execute("-- the buyer's unit\nUPDATE goods SET stock = %s WHERE id = %s", left, item)
        return order(execute, item, user)


@design
def reserved(item, user):
    if cache.decr(f"stock:{item}") < 0:
        return SOLD_OUT
    with transaction() as execute:
        return take(execute, item, user)


@design
def long_wait(item, user):
    """Goes on after a wait that is longer than its lease."""
    lock = cache.lock(f"lock:{item}", timeout=10, sleep=0.1, blocking_timeout=12)
    code = under(lock, lambda: unlocked(item, user))
    return unlocked(item, user) if code == BUSY else code


@design
def coupon(item, user):
    if cache.sismember(f"buyers:{item}", user):
        return ORDERED
    if cache.decr(f"stock:{item}") < 0:
        return SOLD_OUT
    cache.sadd(f"buyers:{item}", user)
    return SOLD


@design
def failing(item, user):
    if next(REQUESTS) > 20:
        raise RuntimeError(f"the key {os.environ['PAY_KEY']} was rejected")
    return script(item, user)


@design
def streamed(item, user):
    return cache.eval(ENQUEUE, 0, item, user)


@design
def patient(item, user):
    """Correct. After a timeout of Redis, it waits for longer than a request usually may."""
    time.sleep(max(0, RESUME.get(item, 0) - time.monotonic()))
    try:
        return under(lock_of(item, lease=15), lambda: unlocked(item, user))
    except redis.TimeoutError:
        RESUME[item] = time.monotonic() + 14
        raise


@design
def listed(item, user):
    """A crash between its two commands strands a unit, and one of its consumer blocks the list."""
    code = script(item, user)
    if code == SOLD:
        cache.rpush("todo", f"{item} {user}")
    return code


def consume_list():
    while True:
        time.sleep(0.05)
        with contextlib.suppress(Exception):
            if entry := cache.lindex("todo", 0):
                store(*entry.decode().split())
                cache.lpop("todo")


def store(item, user):
    with transaction() as execute:
        deduct(execute, item)
        if not has_ordered(execute, item, user):
            order(execute, item, user)
            return
        # An error inside the transaction would cost each retry a new connection.
        execute("ROLLBACK")
    raise AssertionError("the order is already stored")


def consume(name):
    """Reads its pending entries only after an error, and takes a stored order for one."""
    start = ">"
    while True:
        try:
            for _, entries in cache.xreadgroup("writers", name, {"orders": start}, count=1, block=500):
                for entry, fields in entries:
                    item, user = fields[b"order"].decode().split()
                    with lock_of(f"user:{user}"):
                        store(item, user)
                    cache.xack("orders", "writers", entry)
            start = ">"
        except Exception:
            start = "0"
            time.sleep(0.05)


if consumer := os.environ.get("CONSUMER"):
    with contextlib.suppress(redis.ResponseError):
        cache.xgroup_create("orders", "writers", mkstream=True)
    threading.Thread(target=consume, args=[consumer], daemon=True).start()

if os.environ.get("LIST_CONSUMER") == "1":
    threading.Thread(target=consume_list, daemon=True).start()
