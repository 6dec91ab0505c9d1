"""Requests for `http-invariant`. The stock of an item is its balance, and an order records an effect."""

import threading
import time
import uuid

from designs import SOLD, SOLD_OUT, deduct, design, has_ordered, lock_of, order, stock_of, under
from stores import cache, transaction

THANKS = 302, {}, [("Location", "/thanks")]


@design
def spend(item, user):
    with transaction() as execute:
        return SOLD if deduct(execute, item) else SOLD_OUT


@design
def overdraw(item, user):
    """Only its last unit can be spent twice."""
    with transaction() as execute:
        if stock_of(execute, item) <= 0:
            return SOLD_OUT
        time.sleep(0.02)
        execute("UPDATE goods SET stock = stock - 1 WHERE id = %s", item)
    return SOLD


@design
def rename(item, user):
    """Saves the whole row, as an ORM does."""
    with transaction() as execute:
        execute("UPDATE goods SET stock = %s WHERE id = %s", stock_of(execute, item), item)
    return SOLD


@design
def overdraw_in_lock(item, user):
    return under(lock_of(item), lambda: overdraw(item, user))


@design
def overdraw_in_other_lock(item, user):
    return under(lock_of(f"other:{item}"), lambda: overdraw(item, user))


@design
def review(item, user):
    """Each user may do this once, after the first unit is spent."""
    with transaction() as execute:
        if stock_of(execute, item) == 3 or has_ordered(execute, item, user):
            return SOLD_OUT
        return order(execute, item, user)


@design
def spend_once(item, user):
    """A mark in Redis makes it idempotent, and outlives a crash before the write."""
    if cache.set(f"seen:{item}", 1, nx=True, ex=3600):
        spend(item, user)
    return SOLD


@design
def count(item, user):
    cache.incr(f"count:{item}")
    time.sleep(0.02)
    return SOLD


@design
def count_or_fail(item, user):
    """Notices a race, and ends it with an exception."""
    seen = int(cache.get(f"count:{item}") or 0)
    if cache.incr(f"count:{item}") != seen + 1:
        cache.decr(f"count:{item}")
        raise RuntimeError("the counter has changed")
    return SOLD


@design
def count_later(item, user):
    threading.Timer(0.2, count, (item, user)).start()
    return SOLD


def basket(fields, headers):
    session, token = (f"hush{uuid.uuid4().hex}" for _ in range(2))
    cache.set(f"basket={session} {token}", fields["item"])
    return 200, {"token": token}, [("Set-Cookie", f"basket={session}")]


def basket_key(fields, headers):
    return headers["Cookie"] + " " + fields["token"]


def checkout(fields, headers):
    key = f"count:{int(cache.get(basket_key(fields, headers)))}"
    value = int(cache.get(key) or 0)
    time.sleep(0.02)
    cache.set(key, value + 1)
    return THANKS


def confirm(fields, headers):
    """Counts each basket once, and thanks for every repeat."""
    key = basket_key(fields, headers)
    if cache.sadd("confirmed", key):
        count(int(cache.get(key)), None)
    return THANKS


def confirm_racily(fields, headers):
    key = basket_key(fields, headers)
    if not cache.sismember("confirmed", key):
        count(int(cache.get(key)), None)
        cache.sadd("confirmed", key)
    return THANKS


PAGES = {"/basket": basket, "/checkout": checkout, "/confirm": confirm, "/confirm-racily": confirm_racily}
