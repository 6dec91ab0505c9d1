"""Semaphores and read-write locks: a sorted set of holders, scored by expiry on the server's clock."""

from base import Lock, broken, correct

PRUNE = """
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', now - 1)
"""

JOIN = """
redis.call('ZADD', KEYS[1], now + ARGV[2], ARGV[1])
redis.call('PEXPIREAT', KEYS[1], redis.call('ZRANGE', KEYS[1], -1, -1, 'WITHSCORES')[2])
return 1
"""

UNLESS_FULL = "if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[3]) then return 0 end"

# A writer is always the only member, so any one member shows the mode of all.
UNLESS_CONFLICTING = """
local holder = redis.call('ZRANGE', KEYS[1], 0, 0)[1]
if holder and not (holder:find('^shared:') and ARGV[1]:find('^shared:')) then return 0 end
"""


class Holders(Lock):
    def remove(self, key, owner):
        return self.redis.script(PRUNE + "return redis.call('ZREM', KEYS[1], ARGV[1])", [key], owner)


def permits(request):
    return request["permits"] if request["mode"] == "permit" else 1


@correct("semaphore")
class Semaphore(Holders):
    """Counts the holders and joins them in one script."""

    options = {"kind": "semaphore"}

    def take(self, key, owner, request):
        return self.redis.script(PRUNE + UNLESS_FULL + JOIN, [key], owner, request["lease_ms"], permits(request))


@broken("semaphore-counts-then-joins")
class CountsThenJoins(Semaphore):
    """Counts the holders and joins them in separate requests."""

    def take(self, key, owner, request):
        holders = self.redis.script(PRUNE + "return redis.call('ZCARD', KEYS[1])", [key])
        return holders < permits(request) and self.redis.script(PRUNE + JOIN, [key], owner, request["lease_ms"])


@correct("read-write")
class ReadWrite(Holders):
    """Admits one writer or any number of readers, each with its own lease."""

    options = {"kind": "read-write"}

    def new_owner(self, request):
        return f"{request['mode']}:{super().new_owner(request)}"

    def take(self, key, owner, request):
        return self.redis.script(PRUNE + UNLESS_CONFLICTING + JOIN, [key], owner, request["lease_ms"])


@broken("first-reader-frees-all")
class FirstReaderFreesAll(ReadWrite):
    """Deletes the whole set when one holder releases."""

    def remove(self, key, owner):
        script = "return redis.call('ZSCORE', KEYS[1], ARGV[1]) and redis.call('DEL', KEYS[1])"
        return self.redis.script(PRUNE + script, [key], owner)
