"""A Redis lock with a fencing counter, and with the trait that the argument names."""

import socket
import sys
import time
import uuid

from driver import Held, serve

TRAIT = sys.argv[1]
SET = "redis.call('SET', KEYS[1], ARGV[1], 'NX'" + (")" if TRAIT == "no-expiry" else ", 'PX', ARGV[2])")
TOKEN = "return redis.call('INCR', KEYS[1] .. ':token')"
ACQUIRE = f"if {SET} then {TOKEN} end return 0"
RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"
if TRAIT == "no-release":
    RELEASE = "return 1"
if TRAIT == "client-clock":
    # The key has no TTL: its lease ends at the time in its value.
    ACQUIRE = f"""if tonumber(redis.call('HGET', KEYS[1], 'until') or 0) > tonumber(ARGV[3]) then return 0 end
        redis.call('HSET', KEYS[1], 'owner', ARGV[1], 'until', ARGV[3] + ARGV[2]) {TOKEN}"""
    RELEASE = RELEASE.replace("'GET', KEYS[1]", "'HGET', KEYS[1], 'owner'")
if TRAIT == "fixed-clock":
    time.time_ns = time.monotonic_ns


class Lock:
    def __init__(self, request):
        self.server = request["servers"][0]["host"], request["servers"][0]["port"]

    def run(self, script, *arguments):
        words = [str(word) for word in ["EVAL", script, 1, *arguments]]
        with socket.create_connection(self.server) as connection:
            connection.sendall((f"*{len(words)}\r\n" + "".join(f"${len(it)}\r\n{it}\r\n" for it in words)).encode())
            return int(connection.makefile().readline()[1:])

    def acquire(self, request):
        key, owner, deadline = request["key"], uuid.uuid4().hex, time.monotonic() + request["timeout_ms"] / 1000
        while not (token := self.run(ACQUIRE, key, owner, request["lease_ms"], time.time_ns() // 1_000_000)):
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.4 if TRAIT == "slow" else 0.02)
        return Held(lambda: "removed" if self.run(RELEASE, key, owner) else "not-held", token)

    def close(self):
        pass


serve("stuck", "1", Lock)
