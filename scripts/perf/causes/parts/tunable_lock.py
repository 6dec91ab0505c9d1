"""A driver for redis-py's Lock, with these options.

sleep_ms     between attempts
connections  in the pool
holders      the most locks that are held at once, as if each kept a connection
pause_ms     the process stands still for this long, for a fifth of the time
lose_every   one in this many releases is not sent
"""

import ctypes
import itertools
import threading
from typing import Any

import redis
from driver import Acquire, Held, Open, Released, serve


class TunableLock:
    def __init__(self, request: Open) -> None:
        server = request["servers"][0]
        options = request["options"]
        blocking_pool: Any = redis.BlockingConnectionPool
        pool = blocking_pool(host=server["host"], port=server["port"], max_connections=options["connections"])
        self.redis = redis.Redis.from_pool(pool)
        self.sleep_s = options["sleep_ms"] / 1000
        self.holders = threading.Semaphore(options.get("holders", 1_000))
        self.lose_every = options.get("lose_every", 0)
        self.releases = itertools.count(1)
        self.closed = threading.Event()
        if pause_ms := options.get("pause_ms"):
            threading.Thread(target=self.pause, args=[pause_ms], daemon=True).start()

    def pause(self, milliseconds: int) -> None:
        while not self.closed.wait(4 * milliseconds / 1000):
            # This call keeps the interpreter lock, so every thread stands still.
            ctypes.PyDLL(None).usleep(1000 * milliseconds)

    def acquire(self, request: Acquire) -> Held | None:
        timeout_s = request["timeout_ms"] / 1000
        if not self.holders.acquire(timeout=timeout_s):
            return None

        lock = self.redis.lock(request["key"], timeout=request["lease_ms"] / 1000, sleep=self.sleep_s)
        if not lock.acquire(blocking_timeout=timeout_s):
            self.holders.release()
            return None

        def release() -> Released:
            try:
                if not self.lose_every or next(self.releases) % self.lose_every:
                    lock.release()
            except redis.exceptions.LockNotOwnedError:
                return "not-held"
            finally:
                self.holders.release()
            return "removed"

        return Held(release)

    def close(self) -> None:
        self.closed.set()
        self.redis.close()


serve("redis-py", redis.__version__, TunableLock)
