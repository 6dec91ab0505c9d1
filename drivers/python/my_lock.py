"""Replace acquire and release with calls to your lock."""

import time
import uuid

import redis
from driver import Acquire, Held, Open, Released, redis_arguments, serve
from redis.backoff import NoBackoff
from redis.retry import Retry

RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end"


class MyLock:
    def __init__(self, request: Open) -> None:
        # By default, redis-py resends a command after a lost reply, and SET NX is then blocked by its first attempt.
        self.redis = redis.Redis(**redis_arguments(request["servers"][0]), retry=Retry(NoBackoff(), 0))

    def acquire(self, request: Acquire) -> Held | None:
        key, owner = request["key"], uuid.uuid4().hex
        deadline = time.monotonic() + request["timeout_ms"] / 1000
        while not self.redis.set(key, owner, nx=True, px=request["lease_ms"]):
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.01)
        return Held(lambda: self.release(key, owner))

    def release(self, key: str, owner: str) -> Released:
        return "removed" if self.redis.eval(RELEASE, 1, key, owner) else "not-held"

    def close(self) -> None:
        self.redis.close()


serve("my-lock", "0.1.0", MyLock)
