"""Locks with a watchdog thread that renews the lease."""

import contextlib
import threading
import time

from base import Lock, broken, correct, unrated
from driver import Held
from resp import FAILURES

RENEW = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('PEXPIRE', KEYS[1], ARGV[2]) else return 0 end"


@correct("renewing")
class Renewing(Lock):
    """Renews after a third of the lease, and retries soon after an error."""

    options = {"renews": True}

    def __init__(self, request):
        super().__init__(request)
        self.closed = False

    def hold(self, key, owner, request, taken):
        released = threading.Event()
        if request["renew"]:
            threading.Thread(target=self.watch, args=[key, owner, request["lease_ms"], released]).start()
        return Held(lambda: released.set() or self.release(key, owner))

    def watch(self, key, owner, lease_ms, released):
        delay = period = lease_ms / 3000
        while not released.wait(delay) and not self.closed:
            try:
                if not self.renew(key, owner, lease_ms):
                    return
                delay = period
            except FAILURES:
                delay = min(period, 0.05)

    def renew(self, key, owner, lease_ms):
        """Returns whether the watchdog should continue."""
        return self.redis.script(RENEW, [key], owner, lease_ms)

    def close(self):
        self.closed = True


@unrated("renews-in-many-round-trips")
class RenewsInManyRoundTrips(Renewing):
    """Needs so many round trips that its first renewal is too late if the replies are slow."""

    def renew(self, key, owner, lease_ms):
        for _ in range(10):
            self.redis("PING")
        return super().renew(key, owner, lease_ms)


@broken("renewal-without-owner-check")
class RenewalWithoutOwnerCheck(Renewing):
    """Renews with a plain PEXPIRE."""

    def renew(self, key, owner, lease_ms):
        return self.redis("PEXPIRE", key, lease_ms)


@broken("renews-with-set")
class RenewsWithSet(Renewing):
    """Renews with a plain SET."""

    def renew(self, key, owner, lease_ms):
        return self.redis("SET", key, owner, "PX", lease_ms)


@broken("renews-once")
class RenewsOnce(Renewing):
    """Does not schedule a second renewal."""

    def renew(self, key, owner, lease_ms):
        super().renew(key, owner, lease_ms)
        return False


@broken("watchdog-dies-on-error")
class WatchdogDiesOnError(Renewing):
    """Stops renewing at the first error."""

    def renew(self, key, owner, lease_ms):
        try:
            return super().renew(key, owner, lease_ms)
        except FAILURES:
            return False


@broken("tells-holder")
class TellsHolder(WatchdogDiesOnError):
    """Stops renewing at the first error, and tells the holder so."""

    def __init__(self, request):
        super().__init__(request)
        self.losses = {}

    def hold(self, key, owner, request, taken):
        return super().hold(key, owner, request, taken)._replace(lost_at=lambda: self.losses.get(owner))

    def renew(self, key, owner, lease_ms):
        is_renewed = super().renew(key, owner, lease_ms)
        if not is_renewed:
            self.losses[owner] = time.monotonic()
        return is_renewed


@broken("watchdog-not-stopped")
class WatchdogNotStopped(Renewing):
    """Sends renewals until the client is closed, so a failed release keeps the key for ever."""

    def watch(self, key, owner, lease_ms, released):
        super().watch(key, owner, lease_ms, threading.Event())

    def renew(self, key, owner, lease_ms):
        super().renew(key, owner, lease_ms)
        return True


@broken("renewals-add-up")
class RenewalsAddUp(Renewing):
    """Adds a whole lease to the remaining time at each renewal."""

    def renew(self, key, owner, lease_ms):
        return super().renew(key, owner, lease_ms + self.redis("PTTL", key))


@broken("cancels-by-name")
class CancelsByName(Renewing):
    """Cancels the renewal of a key after its release, when it may be that of the next thread."""

    def __init__(self, request):
        super().__init__(request)
        self.renewals = {}

    def hold(self, key, owner, request, taken):
        self.renewals[key] = threading.Event()
        if request["renew"]:
            threading.Thread(target=self.watch, args=[key, owner, request["lease_ms"], self.renewals[key]]).start()

        def release():
            try:
                return self.release(key, owner)
            finally:
                self.renewals[key].set()

        return Held(release)


@broken("renewal-drifts")
class RenewalDrifts(Renewing):
    """Moves the end of the lease on by one period, but starts the next period only after the reply."""

    def watch(self, key, owner, lease_ms, released):
        end = time.monotonic() + lease_ms / 1000
        while not released.wait(lease_ms / 2000) and not self.closed:
            end += lease_ms / 2000
            with contextlib.suppress(*FAILURES):
                self.renew(key, owner, max(1, int((end - time.monotonic()) * 1000)))
