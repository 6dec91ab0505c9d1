"""Locks whose mistake shows only after their client has moved on, and locks that are correct in their own way."""

import threading
import time

from base import Lock, broken, correct
from driver import Held
from renewing import Renewing
from resp import FAILURES, ServerError


@broken("thread-owner")
class ThreadOwner(Lock):
    """Has one owner value for each thread, and sends a release again after a connection error."""

    def __init__(self, request):
        super().__init__(request)
        self.prefix = super().new_owner(request)

    def new_owner(self, request):
        return f"{self.prefix}-{threading.get_native_id()}"

    def release(self, key, owner):
        try:
            return super().release(key, owner)
        except OSError:
            return super().release(key, owner)


@broken("clean-up-in-two-steps")
class CleanUpInTwoSteps(Lock):
    """Releases with a script, but cleans up after an error with GET and DEL."""

    def take(self, key, owner, request):
        try:
            return super().take(key, owner, request)
        except OSError:
            if self.redis("GET", key) == owner:
                self.redis("DEL", key)
            raise


@broken("one-loss-ends-all-renewals")
class OneLossEndsAllRenewals(Renewing):
    """Stops renewing all its locks when it finds that one is lost."""

    def renew(self, key, owner, lease_ms):
        self.closed = self.closed or not super().renew(key, owner, lease_ms)
        return True


@broken("hides-errors")
class HidesErrors(Lock):
    """Reports a lost lock after any error of its release."""

    def release(self, key, owner):
        try:
            return super().release(key, owner)
        except FAILURES:
            return "not-held"


@broken("deletes-by-clock")
class DeletesByClock(Lock):
    """Deletes the key if its wall clock says that the lease still runs. A step forward only leaves the key."""

    def hold(self, key, owner, request, taken):
        ends = time.time() + request["lease_ms"] / 1000
        return Held(lambda: "removed" if time.time() < ends and self.redis("DEL", key) else "not-held")


@broken("margin")
class Margin(Lock):
    """Adds a second to each lease."""

    def take(self, key, owner, request):
        return super().take(key, owner, {**request, "lease_ms": request["lease_ms"] + 1000})


@broken("ignores-reply")
class IgnoresReply(Lock):
    """Grants the lock whatever SET NX replies."""

    def take(self, key, owner, request):
        super().take(key, owner, request)
        return True


@correct("rejects-long-names")
class RejectsLongNames(Lock):
    """Fails for a name of more than 64 characters, as GET_LOCK does."""

    def acquire(self, request):
        if len(request["key"]) > 64:
            raise ServerError("the name is too long")
        return super().acquire(request)


@correct("one-lease")
class OneLease(Lock):
    """Stores when a hold began, and lets the next client judge its age by its own lease."""

    options = {"one-lease": True}

    TAKE = """local time = redis.call('TIME') local now = time[1] * 1000 + math.floor(time[2] / 1000)
        if now - (redis.call('HGET', KEYS[1], 'since') or 0) <= tonumber(ARGV[2]) then return 0 end
        redis.call('HSET', KEYS[1], 'since', now, 'owner', ARGV[1]) return 1"""
    REMOVE = "return redis.call('HGET', KEYS[1], 'owner') == ARGV[1] and redis.call('DEL', KEYS[1]) or 0"

    def take(self, key, owner, request):
        return self.redis.script(self.TAKE, [key], owner, request["lease_ms"])

    def remove(self, key, owner):
        return self.redis.script(self.REMOVE, [key], owner)
