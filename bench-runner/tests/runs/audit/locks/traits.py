"""Locks with a lease or a timeout of their own, and mistakes that need a crowd or look like others."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor

from base import Lock, broken, correct
from driver import Held
from renewing import Renewing
from resp import FAILURES, ServerError


class PlainDel:
    def remove(self, key, owner):
        return self.redis("DEL", key)


@correct("always-renews")
class AlwaysRenews(Renewing):
    """Its watchdog cannot be turned off."""

    def acquire(self, request):
        return super().acquire({**request, "renew": True})


@correct("constant-lease")
class ConstantLease(Lock):
    """Has a lease of 30 s, in seconds."""

    def take(self, key, owner, request):
        return self.redis("SET", key, owner, "NX", "EX", 30)


@correct("lease-in-script")
class LeaseInScript(Lock):
    """Has a lease that is no argument, so that the proxy cannot replace it."""

    def take(self, key, owner, request):
        return self.redis.script("return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'EX', 300)", [key], owner)


@correct("zero-waits-for-ever")
class ZeroWaitsForEver(Lock):
    """Takes a timeout of 0 for none."""

    def acquire(self, request):
        return super().acquire({**request, "timeout_ms": request["timeout_ms"] or 3_600_000})


@broken("always-renews-and-plain-del")
class AlwaysRenewsAndPlainDel(PlainDel, AlwaysRenews):
    """Its mistake shows only if the audit ends a lease."""


@broken("constant-lease-and-plain-del")
class ConstantLeaseAndPlainDel(PlainDel, ConstantLease):
    """Its mistake shows only if the audit shortens a lease."""


@broken("timeout-as-lease")
class TimeoutAsLease(Lock):
    """Uses the timeout of its wait as its lease."""

    def take(self, key, owner, request):
        return super().take(key, owner, {"lease_ms": max(1000, request["timeout_ms"])})


@broken("asks-before-deadline")
class AsksBeforeDeadline(Lock):
    """Sends a request, and then checks its deadline before the first attempt."""

    def acquire(self, request):
        self.redis("EXISTS", request["key"])
        return super().acquire(request) if request["timeout_ms"] else None


@broken("leaks-on-timeout")
class LeaksOnTimeout(Lock):
    """A wait that times out keeps its place in a pool of 50."""

    def __init__(self, request):
        super().__init__(request)
        self.pool = threading.Semaphore(50)

    def acquire(self, request):
        if not self.pool.acquire(timeout=1):
            raise OSError("the pool is exhausted")
        held = super().acquire(request)
        if held or not request["timeout_ms"]:
            self.pool.release()
        return held


@broken("four-watchdogs")
class FourWatchdogs(Renewing):
    """Each renewed lock occupies one of four threads."""

    def __init__(self, request):
        super().__init__(request)
        self.watchdogs = ThreadPoolExecutor(4)

    def hold(self, key, owner, request, taken):
        released = threading.Event()
        if request["renew"]:
            self.watchdogs.submit(self.watch, key, owner, request["lease_ms"], released)
        return Held(lambda: released.set() or self.release(key, owner))


@broken("resent-setnx")
class ResentSetnx(Lock):
    """Sends SETNX again after an error. If the first took effect, the key never gets its TTL."""

    def take(self, key, owner, request):
        try:
            won = self.redis("SETNX", key, owner)
        except FAILURES:
            won = self.redis("SETNX", key, owner)
        return won and self.redis("PEXPIRE", key, request["lease_ms"])


@broken("sleeps-after-error")
class SleepsAfterError(Lock):
    """Takes an error for a held lock, and sleeps until its timeout."""

    def acquire(self, request):
        deadline = time.monotonic() + request["timeout_ms"] / 1000
        try:
            return super().acquire(request)
        except FAILURES:
            time.sleep(max(0, deadline - time.monotonic()))
            return None


@broken("release-hangs-after-reset")
class ReleaseHangsAfterReset(Lock):
    """Never returns from a release if its connection has broken during the hold."""

    def hold(self, key, owner, request, taken):
        connection = self.redis.local.connection
        return Held(lambda: threading.Event().wait() if connection.is_stale() else self.release(key, owner))


@broken("error-reply-as-success")
class ErrorReplyAsSuccess(Lock):
    """Has the defect of `error-as-success` in fewer cases."""

    def take(self, key, owner, request):
        try:
            return super().take(key, owner, request)
        except ServerError:
            return True


@broken("tries-on-after-timeout")
class TriesOnAfterTimeout(Lock):
    """Reports its timeout, but goes on trying in the background."""

    def acquire(self, request):
        held = super().acquire(request)
        if not held:
            threading.Thread(target=super().acquire, args=[{**request, "timeout_ms": 5000}]).start()
        return held


@broken("owner-for-each-lease")
class OwnerForEachLease(Lock):
    """Threads that ask for the same key and lease share one owner value."""

    def __init__(self, request):
        super().__init__(request)
        self.owners = {}

    def new_owner(self, request):
        return self.owners.setdefault((request["key"], request["lease_ms"]), super().new_owner(request))
