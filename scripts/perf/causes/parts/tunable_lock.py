"""A driver for redis-py's Lock, with the options `sleep_ms` between attempts and `connections` in the pool."""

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

    def acquire(self, request: Acquire) -> Held | None:
        lock = self.redis.lock(request["key"], timeout=request["lease_ms"] / 1000, sleep=self.sleep_s)
        if not lock.acquire(blocking_timeout=request["timeout_ms"] / 1000):
            return None

        def release() -> Released:
            try:
                lock.release()
            except redis.exceptions.LockNotOwnedError:
                return "not-held"
            return "removed"

        return Held(release)

    def close(self) -> None:
        self.redis.close()


serve("redis-py", redis.__version__, TunableLock)
