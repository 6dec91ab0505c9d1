"""The correct lock that every other lock extends, and the table of locks."""

import contextlib
import itertools
import time
import uuid

from driver import Held
from resp import FAILURES, Redis

LOCKS = {}

RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end"


def register(name, is_correct):
    def add(lock):
        lock.correct, LOCKS[name] = is_correct, lock
        return lock

    return add


def correct(name):
    return register(name, True)


def broken(name):
    return register(name, False)


def unrated(name):
    """For a lock whose weakness is beyond what the audit claims to test."""
    return register(name, None)


@correct("plain")
class Lock:
    """SET NX PX with a new owner value for each attempt, and a compare-and-delete script."""

    options = {}
    socket_timeout = 5

    def __init__(self, request):
        self.redis = Redis(request["servers"][0], self.socket_timeout)
        # For each key, the owner values that a failed request may have left on the server.
        self.abandoned = {}

    def acquire(self, request):
        key, deadline = request["key"], time.monotonic() + request["timeout_ms"] / 1000
        for attempt in itertools.count():
            abandoned = self.abandoned.get(key, set()).copy()
            for owner in abandoned:
                self.remove(key, owner)
            owner = self.new_owner(request)
            try:
                taken = self.take(key, owner, request)
            except FAILURES:
                with contextlib.suppress(*FAILURES):
                    self.remove(key, owner)
                self.abandon(key, owner)
                raise
            if taken:
                self.abandoned.get(key, set()).difference_update(abandoned)
                return self.hold(key, owner, request, taken)
            left = deadline - time.monotonic()
            if left <= 0:
                return None
            time.sleep(min(self.delay(attempt), left))

    def release(self, key, owner):
        try:
            return "removed" if self.remove(key, owner) else "not-held"
        except FAILURES:
            self.abandon(key, owner)
            raise

    def abandon(self, key, owner):
        self.abandoned.setdefault(key, set()).add(owner)

    def new_owner(self, request):
        return uuid.uuid4().hex

    def delay(self, attempt):
        return 0.01

    def take(self, key, owner, request):
        """Makes one attempt. A true result is passed to `hold`."""
        return self.redis("SET", key, owner, "NX", "PX", request["lease_ms"])

    def hold(self, key, owner, request, taken):
        return Held(lambda: self.release(key, owner))

    def remove(self, key, owner):
        """Removes the owner's hold, and returns whether there was one."""
        return self.redis.script(RELEASE, [key], owner)

    def close(self):
        pass
