"""Locks with a mistake that another finding, or a missing disturbance, could hide."""

import threading
import time
import uuid

from base import Lock, broken
from driver import Held
from services import RowInTransaction


@broken("thread-owner-and-get-then-del")
class ThreadOwnerAndGetThenDel(Lock):
    """Has one owner value for each thread, and checks it in a request of its own."""

    PROCESS = uuid.uuid4().hex

    def new_owner(self, request):
        return f"{self.PROCESS}:{threading.get_native_id()}"

    def remove(self, key, owner):
        return self.redis("GET", key) == owner and self.redis("DEL", key)


@broken("margin-and-plain-del")
class MarginAndPlainDel(Lock):
    """Adds 3 s to each lease, and releases without an owner check."""

    def take(self, key, owner, request):
        return super().take(key, owner, {"lease_ms": request["lease_ms"] + 3000})

    def remove(self, key, owner):
        return self.redis("DEL", key)


@broken("nested-names")
class NestedNames(Lock):
    """Takes every key below its name for a holder."""

    TAKE = (
        "return #redis.call('KEYS', KEYS[1] .. '/*') == 0 and redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])"
    )

    def take(self, key, owner, request):
        return self.redis.script(self.TAKE, [key], owner, request["lease_ms"])


@broken("absolute-expiry")
class AbsoluteExpiry(Lock):
    """Sends the end of its lease. Like a Go program, it does not see the audit step its clock."""

    OFFSET = time.time() - time.monotonic()

    def __init__(self, request):
        super().__init__(request)
        time.time_ns = lambda: int(1e9 * (time.monotonic() + self.OFFSET))

    def take(self, key, owner, request):
        return self.redis("SET", key, owner, "NX", "PXAT", time.time_ns() // 1_000_000 + request["lease_ms"])


@broken("sql-error-as-success")
class SqlErrorAsSuccess(RowInTransaction):
    """Takes an interrupted statement for an acquisition."""

    def acquire(self, request):
        import pymysql

        try:
            return super().acquire(request)
        except pymysql.OperationalError as error:
            if error.args[0] != pymysql.constants.ER.QUERY_INTERRUPTED:
                raise
            return Held(lambda: "unverified")


@broken("constant-owner")
class ConstantOwner(Lock):
    """Every acquisition of every client has the same owner."""

    def new_owner(self, request):
        return "*"


@broken("trusts-a-second-key")
class TrustsASecondKey(Lock):
    """Deletes the lock if the marker of its owner exists."""

    def take(self, key, owner, request):
        script = (
            "if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then "
            "return redis.call('SET', KEYS[2], 1, 'PX', ARGV[2]) end"
        )
        return self.redis.script(script, [key, f"{key}:{owner}"], owner, request["lease_ms"])

    def remove(self, key, owner):
        script = "return redis.call('DEL', KEYS[2]) == 1 and redis.call('DEL', KEYS[1]) or 0"
        return self.redis.script(script, [key, f"{key}:{owner}"], owner)
