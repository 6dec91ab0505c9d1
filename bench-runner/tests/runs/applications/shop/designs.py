"""Ways to sell one unit. Each is an endpoint, with hyphens in place of underscores."""

import contextlib
import itertools
import os
import sys
import threading
import time
from pathlib import Path

import redis
from stores import cache, transaction

SOLD, SOLD_OUT, ORDERED, BUSY = 0, 40001, 40002, 42900
DESIGNS = {}
MONITOR = threading.Lock()
SALES = itertools.count(1)
SELL = """
if redis.call('SISMEMBER', KEYS[2], ARGV[1]) == 1 then return 40002 end
if tonumber(redis.call('GET', KEYS[1])) <= 0 then return 40001 end
redis.call('DECR', KEYS[1])
redis.call('SADD', KEYS[2], ARGV[1])
return 0"""


def design(function):
    DESIGNS["/" + function.__name__.replace("_", "-")] = function
    return function


def lock_of(name, lease=10, wait=1):
    return cache.lock(f"lock:{name}", timeout=lease, sleep=0.005, blocking_timeout=wait)


def under(lock, work):
    if not lock.acquire():
        return BUSY
    try:
        return work()
    finally:
        lock.release()


def has_ordered(execute, item, user):
    return execute("SELECT count(*) FROM orders WHERE goods_id = %s AND user_id = %s", item, user) > 0


def order(execute, item, user):
    execute("INSERT INTO orders VALUES (%s, %s)", item, user)
    return SOLD


def stock_of(execute, item):
    return execute("SELECT stock FROM goods WHERE id = %s", item)


def sell(execute, item, user, stock=None):
    stock = stock_of(execute, item) if stock is None else stock
    if stock <= 0:
        return SOLD_OUT
    if has_ordered(execute, item, user):
        return ORDERED
    time.sleep(0.005)
    execute("UPDATE goods SET stock = %s WHERE id = %s", stock - 1, item)
    return order(execute, item, user)


def deduct(execute, item):
    return execute("UPDATE goods SET stock = stock - 1 WHERE id = %s AND stock > 0", item) > 0


def sell_atomically(execute, item, user):
    if not deduct(execute, item):
        return SOLD_OUT
    if has_ordered(execute, item, user):
        execute("UPDATE goods SET stock = stock + 1 WHERE id = %s", item)
        return ORDERED
    return order(execute, item, user)


@design
def unlocked(item, user):
    with transaction() as execute:
        return sell(execute, item, user)


@design
def locked(item, user):
    return under(lock_of(item), lambda: unlocked(item, user))


@design
def short_lease(item, user):
    return under(lock_of(item, lease=2), lambda: unlocked(item, user))


@design
def atomic_early_release(item, user):
    with transaction() as execute:
        return under(lock_of(item), lambda: sell_atomically(execute, item, user))


@design
def error_after_commit(item, user):
    code = locked(item, user)
    if code == SOLD and next(SALES) % 3 == 0:
        raise RuntimeError("the confirmation could not be sent")
    return code


@design
def script(item, user):
    time.sleep(0.005)
    return cache.eval(SELL, 2, f"stock:{item}", f"buyers:{item}", user)


@design
def hesitant(item, user):
    """Busy at each buyer's first request, unless one unit is left, as in the probe. Logs every request."""
    sys.stdout.write(f"asked {item} {user}\n")
    sys.stdout.flush()
    if int(cache.get(f"stock:{item}")) > 1 and cache.sadd(f"asked:{item}", user):
        return BUSY
    return script(item, user)


@design
def queued(item, user):
    """The order waits in memory."""

    def store():
        with transaction() as execute:
            order(execute, item, user)

    code = script(item, user)
    if code == SOLD:
        threading.Timer(0.3, store).start()
    return code


@design
def local_lock(item, user):
    with MONITOR:
        return unlocked(item, user)


@design
def local_user_lock(item, user):
    with MONITOR, transaction() as execute:
        if has_ordered(execute, item, user):
            return ORDERED
        time.sleep(0.005)
        return order(execute, item, user) if deduct(execute, item) else SOLD_OUT


@design
def user_key(item, user):
    return under(lock_of(f"user:{user}"), lambda: unlocked(item, user))


@design
def early_release(item, user):
    with transaction() as execute:
        return under(lock_of(item), lambda: sell(execute, item, user))


@design
def early_read(item, user):
    """It waits without a timeout, so that it uses its old stock however late the holder releases."""
    with transaction() as execute:
        stock = stock_of(execute, item)

    def work():
        with transaction() as execute:
            return sell(execute, item, user, stock)

    return under(lock_of(item, wait=None), work)


@design
def ignored_timeout(item, user):
    lock = lock_of(item)
    lock.acquire()
    try:
        return unlocked(item, user)
    finally:
        with contextlib.suppress(redis.exceptions.LockError):
            lock.release()


@design
def ignored_error(item, user):
    try:
        return locked(item, user)
    except (redis.ConnectionError, redis.TimeoutError):
        return unlocked(item, user)


@design
def error_after_session(item, user):
    cache.get(f"session:{user}")
    try:
        return locked(item, user)
    except redis.RedisError:
        return unlocked(item, user)


@design
def foreign_release(item, user):
    try:
        return unlocked(item, user) if cache.set(f"lock:{item}", user, nx=True, ex=10) else BUSY
    finally:
        cache.delete(f"lock:{item}")


@design
def no_lease(item, user):
    if not cache.setnx(f"lock:{item}", "held"):
        return BUSY
    try:
        return unlocked(item, user)
    finally:
        cache.delete(f"lock:{item}")


@design
def blind_retry(item, user):
    def work():
        with transaction() as execute:
            if has_ordered(execute, item, user):
                return ORDERED
        for _ in range(2):
            with contextlib.suppress(Exception), transaction() as execute:
                code = order(execute, item, user) if deduct(execute, item) else SOLD_OUT
                execute("COMMIT")
                return code
        return BUSY

    return under(lock_of(item), work)


@design
def ignored_write(item, user):
    """Confirms an order that it could not store."""
    with contextlib.suppress(Exception), transaction() as execute:
        return sell_atomically(execute, item, user)
    return SOLD


@design
def forgetful(item, user):
    """Confirms the purchases of some users without storing anything."""
    return SOLD if int(user) % 10 == 3 else locked(item, user)


@design
def deployed(item, user):
    """The design that a checkout names."""
    return DESIGNS[Path(os.environ.get("CHECKOUT", "."), "design").read_text().strip()](item, user)


PROFILE = {"card": "4111111111111111", "address": "1 Main St", "pin": "902114"}


@design
def personal(item, user):
    """Has no lock, and passes the buyer's profile through SQL, Redis and the reply."""
    with transaction() as execute:
        execute("SELECT %s, %s, %s", *PROFILE.values())
        cache.set(f"receipt:{user}:{item}", repr(PROFILE))
        cache.get(f"receipt:{user}:{item}")
        return sell(execute, item, user)


@design
def changed(item, user):
    """Holds its lock for HOLD_MS, and then READS times pings and sends a pipeline of two commands."""

    def work():
        time.sleep(int(os.environ["HOLD_MS"]) / 1000)
        for _ in range(int(os.environ["READS"])):
            cache.ping()
            cache.pipeline(transaction=False).get("price").get("tax").execute()
        return cache.eval(SELL, 2, f"stock:{item}", f"buyers:{item}", user)

    return under(lock_of(item), work)
