"""Exclusive locks with a fixed lease on one server."""

import os
import random
import select
import sys
import threading
import time
import uuid

from base import RELEASE, Lock, broken, correct
from driver import Held
from resp import FAILURES, Redis, ServerError


@correct("slow-polling")
class SlowPolling(Lock):
    """Polls every 400 ms."""

    def delay(self, attempt):
        return 0.4


@correct("long-backoff")
class LongBackoff(Lock):
    """Doubles its delay from 50 ms to 3.2 s."""

    def delay(self, attempt):
        return 0.05 * 2 ** min(attempt, 6)


@correct("unfair")
class Unfair(Lock):
    """Sleeps at random, and longer after the first attempts, so newcomers overtake waiters."""

    def delay(self, attempt):
        return random.uniform(0, 0.002 if attempt < 3 else 0.2)


@correct("local-mutex")
class LocalMutex(Lock):
    """Lets only one thread of a client contend for each key."""

    def __init__(self, request):
        super().__init__(request)
        self.mutexes = {}

    def acquire(self, request):
        mutex, called = self.mutexes.setdefault(request["key"], threading.Lock()), time.monotonic()
        if not mutex.acquire(timeout=request["timeout_ms"] / 1000):
            return None
        held = None
        try:
            left_ms = request["timeout_ms"] - (time.monotonic() - called) * 1000
            held = super().acquire({**request, "timeout_ms": left_ms})
        finally:
            if held is None:
                mutex.release()

        def release():
            try:
                return held.release()
            finally:
                mutex.release()

        return held and Held(release)


@broken("setnx-then-expire")
class SetnxThenExpire(Lock):
    """Sets the lease in a second command."""

    def take(self, key, owner, request):
        return self.redis("SETNX", key, owner) and self.redis("PEXPIRE", key, request["lease_ms"])


@broken("exists-then-set")
class ExistsThenSet(Lock):
    """Tests and sets the key in separate commands."""

    def take(self, key, owner, request):
        return not self.redis("EXISTS", key) and self.redis("SET", key, owner, "PX", request["lease_ms"])


@broken("never-expires")
class NeverExpires(Lock):
    """Sets no lease."""

    def take(self, key, owner, request):
        return self.redis("SET", key, owner, "NX")


@broken("milliseconds-as-seconds")
class MillisecondsAsSeconds(Lock):
    """Passes milliseconds to EX."""

    def take(self, key, owner, request):
        return self.redis("SET", key, owner, "NX", "EX", request["lease_ms"])


@broken("whole-seconds")
class WholeSeconds(Lock):
    """Rounds the lease down to whole seconds, and to at least one."""

    def take(self, key, owner, request):
        return self.redis("SET", key, owner, "NX", "EX", max(1, request["lease_ms"] // 1000))


@broken("getset-client-clock")
class GetsetClientClock(Lock):
    """Stores the expiry time by the client's clock, and takes over with GETSET when it has passed."""

    def new_owner(self, request):
        return time.time_ns() + request["lease_ms"] * 1_000_000

    def take(self, key, owner, request):
        if self.redis("SETNX", key, owner):
            return True
        expiry = self.redis("GET", key)
        return expiry and int(expiry) < time.time_ns() and self.redis("GETSET", key, owner) in (expiry, None)


@broken("error-as-success")
class ErrorAsSuccess(Lock):
    """Grants the lock when the request fails."""

    def take(self, key, owner, request):
        try:
            return super().take(key, owner, request)
        except FAILURES:
            return True


@broken("blocked-by-own-attempt")
class BlockedByOwnAttempt(Lock):
    """Resends SET NX after a lost reply, and takes its own key for another holder's."""

    def take(self, key, owner, request):
        try:
            return super().take(key, owner, request)
        except OSError:
            return super().take(key, owner, request)


@broken("ignored-timeout")
class IgnoredTimeout(Lock):
    """Waits until the key is free, unless the timeout is zero."""

    def acquire(self, request):
        return super().acquire({**request, "timeout_ms": float("inf") if request["timeout_ms"] else 0})


@broken("denial-deletes")
class DenialDeletes(Lock):
    """Deletes the key after a denied acquire."""

    def acquire(self, request):
        held = super().acquire(request)
        if held is None:
            self.redis("DEL", request["key"])
        return held


@broken("truncated-keys")
class TruncatedKeys(Lock):
    """Uses only the first 100 characters of a key."""

    def acquire(self, request):
        return super().acquire({**request, "key": request["key"][:100]})


@broken("shared-owner")
class SharedOwner(Lock):
    """Uses one owner value for all threads of a client."""

    def __init__(self, request):
        super().__init__(request)
        self.owner = uuid.uuid4().hex

    def new_owner(self, request):
        return self.owner


@broken("get-then-del")
class GetThenDel(Lock):
    """Checks the owner and deletes the key in separate commands."""

    def remove(self, key, owner):
        return self.redis("GET", key) == owner and self.redis("DEL", key)


@broken("no-owner-check")
class NoOwnerCheck(Lock):
    """Releases with a plain DEL."""

    def release(self, key, owner):
        return "removed" if self.redis("DEL", key) else "not-held"


@broken("delete-then-restore")
class DeleteThenRestore(Lock):
    """Deletes the key, and puts it back if it was another's."""

    def release(self, key, owner):
        found = self.redis("GETDEL", key)
        if found not in (None, owner):
            self.redis("SET", key, found, "NX", "PX", 30000)
        return "removed" if found == owner else "not-held"


@broken("falls-back-to-del")
class FallsBackToDel(Lock):
    """Sends a plain DEL if the release script fails."""

    def release(self, key, owner):
        try:
            return super().release(key, owner)
        except FAILURES:
            self.redis("DEL", key)
            raise


@broken("always-removed")
class AlwaysRemoved(Lock):
    """Reports every release as successful."""

    def release(self, key, owner):
        super().release(key, owner)
        return "removed"


@broken("no-noscript")
class NoNoscript(Lock):
    """Loads its script once, and does not handle NOSCRIPT."""

    def __init__(self, request):
        super().__init__(request)
        self.sha = self.redis("SCRIPT", "LOAD", RELEASE)

    def remove(self, key, owner):
        return self.redis("EVALSHA", self.sha, 1, key, owner)


@broken("no-attempt-at-zero")
class NoAttemptAtZero(Lock):
    """Checks its deadline before the first attempt."""

    def acquire(self, request):
        return super().acquire(request) if request["timeout_ms"] else None


@broken("sleeps-until-timeout")
class SleepsUntilTimeout(Lock):
    """Tries a second time only when its timeout ends."""

    def delay(self, attempt):
        return 3600


@broken("reuses-after-timeout")
class ReusesAfterTimeout(Lock):
    """Keeps a connection whose reply is overdue."""

    def __init__(self, request):
        super().__init__(request)
        self.redis = KeepsConnection(request["servers"][0], 0.5)

    def acquire(self, request):
        key, owner = request["key"], uuid.uuid4().hex
        deadline = time.monotonic() + request["timeout_ms"] / 1000
        while self.take(key, owner, request) != "OK":
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.01)
        return Held(lambda: self.release(key, owner))


class KeepsConnection(Redis):
    def send(self, *command):
        if getattr(self.local, "overdue", False):
            return self.local.connection.write(command)
        return super().send(*command)

    def receive(self, timeout):
        self.local.overdue = not select.select([self.local.connection.socket], [], [], timeout)[0]
        if self.local.overdue:
            raise TimeoutError("no reply")
        return super().receive(timeout)


@broken("releases-by-clock")
class ReleasesByClock(Lock):
    """Checks the owner only if its wall clock says that the lease has ended."""

    def hold(self, key, owner, request, taken):
        ends = time.time() + request["lease_ms"] / 1000
        return Held(lambda: self.release(key, owner) if time.time() > ends else self.redis("DEL", key) and "removed")


@broken("trusts-wake-up")
class TrustsWakeUp(Lock):
    """Queues its waiters, and grants the lock to one whose predecessor has left the queue."""

    def acquire(self, request):
        queue, ticket = request["key"] + ":queue", uuid.uuid4().hex
        if not request["timeout_ms"]:
            return super().acquire(request)
        self.redis("RPUSH", queue, ticket)
        try:
            waiting = self.redis("LRANGE", queue, 0, -1)
            ahead = waiting[: waiting.index(ticket)][-1:]
            if not ahead:
                return super().acquire(request)
            while ahead[0] in self.redis("LRANGE", queue, 0, -1):
                time.sleep(0.01)
            return Held(lambda: "not-held")
        finally:
            self.redis("LREM", queue, 0, ticket)


@broken("exits-on-error")
class ExitsOnError(Lock):
    """Ends its process at an error reply, as Node.js does at an unhandled rejection."""

    def take(self, key, owner, request):
        try:
            return super().take(key, owner, request)
        except ServerError as error:
            print(f"fatal: {error}", file=sys.stderr, flush=True)
            os._exit(7)
