"""Reentrant locks, and locks with fencing tokens."""

import threading
import uuid
from dataclasses import dataclass

from base import Lock, broken, correct
from driver import Held

REENTER = """
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
return 1
"""

HASH_ACQUIRE = """
if redis.call('EXISTS', KEYS[1]) == 1 and redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return 0 end
redis.call('HINCRBY', KEYS[1], ARGV[1], 1)
return redis.call('PEXPIRE', KEYS[1], ARGV[2])
"""

HASH_RELEASE = """
if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return 0 end
if redis.call('HINCRBY', KEYS[1], ARGV[1], -1) == 0 then redis.call('DEL', KEYS[1]) end
return 1
"""

FENCED_ACQUIRE = """
if not redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 0 end
local token = redis.call('INCR', KEYS[2])
"""


@dataclass
class Entries:
    owner: str
    count: int = 1


@correct("reentrant")
class Reentrant(Lock):
    """Counts entries in the client, so a lost reply cannot change the count."""

    def __init__(self, request):
        super().__init__(request)
        self.local = threading.local()

    def entries(self):
        """The calling thread's entries, by key."""
        return vars(self.local)

    def acquire(self, request):
        key = request["key"]
        entries = self.entries().get(key)
        if entries and self.redis.script(REENTER, [key], entries.owner, request["lease_ms"]):
            self.enter(entries)
            return Held(lambda: self.leave(key, entries))
        return super().acquire(request)

    def hold(self, key, owner, request, taken):
        entries = self.entries()[key] = Entries(owner)
        return Held(lambda: self.leave(key, entries))

    def enter(self, entries):
        entries.count += 1

    def leave(self, key, entries):
        entries.count -= 1
        if entries.count > 0:
            return "removed" if self.redis("GET", key) == entries.owner else "not-held"
        if self.entries().get(key) is entries:
            del self.entries()[key]
        return self.release(key, entries.owner)


@broken("reentry-adds-two")
class ReentryAddsTwo(Reentrant):
    """Counts a nested acquire twice."""

    def enter(self, entries):
        entries.count += 2


@broken("inner-release-frees")
class InnerReleaseFrees(Reentrant):
    """Does not count a nested acquire, so the first release frees the lock."""

    def enter(self, entries):
        pass


@broken("reentry-resent")
class ReentryResent(Lock):
    """Counts entries in a hash, like Redisson, and resends the acquire script after a lost reply."""

    def __init__(self, request):
        super().__init__(request)
        self.local = threading.local()

    def new_owner(self, request):
        return vars(self.local).setdefault("owner", uuid.uuid4().hex)

    def take(self, key, owner, request):
        try:
            return self.redis.script(HASH_ACQUIRE, [key], owner, request["lease_ms"])
        except OSError:
            return self.redis.script(HASH_ACQUIRE, [key], owner, request["lease_ms"])

    def remove(self, key, owner):
        return self.redis.script(HASH_RELEASE, [key], owner)

    def abandon(self, key, owner):
        # The thread reuses its owner value, so a later removal could undo a live entry.
        pass


@correct("fenced")
class Fenced(Lock):
    """Increments a permanent counter in the script that takes the key."""

    options = {"tokens": True, "objects": ["KEY", "KEY:token"]}
    script = FENCED_ACQUIRE + "return token"

    def take(self, key, owner, request):
        return self.redis.script(self.script, [key, f"{key}:token"], owner, request["lease_ms"])

    def hold(self, key, owner, request, taken):
        return Held(lambda: self.release(key, owner), taken)


@broken("constant-token")
class ConstantToken(Fenced):
    """Returns 1 instead of the counter."""

    script = FENCED_ACQUIRE + "return 1"


@broken("token-expires")
class TokenExpires(Fenced):
    """Lets the counter expire with the key."""

    script = FENCED_ACQUIRE + "redis.call('PEXPIRE', KEYS[2], ARGV[2]) return token"
