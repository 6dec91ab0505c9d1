"""The lock of `driver new python`, with a watchdog."""

import contextlib
import threading
import time
import uuid

import redis
from driver import Acquire, Held, Open, Released, redis_arguments, serve
from redis.backoff import NoBackoff
from redis.retry import Retry

IF_OWNER = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call({}) else return 0 end"
RELEASE = IF_OWNER.format("'DEL', KEYS[1]")
RENEW = IF_OWNER.format("'PEXPIRE', KEYS[1], ARGV[2]")


class MyLock:
    def __init__(self, request: Open) -> None:
        self.redis = redis.Redis(**redis_arguments(request["servers"][0]), retry=Retry(NoBackoff(), 0))
        self.watchdogs: dict[str, threading.Event] = {}

    def acquire(self, request: Acquire) -> Held | None:
        key, owner = request["key"], uuid.uuid4().hex
        deadline = time.monotonic() + request["timeout_ms"] / 1000
        while not self.take(key, owner, request["lease_ms"]):
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.01)

        if request["renew"]:
            self.watch(key, owner, request["lease_ms"])
        return Held(lambda: self.release(key, owner))

    def take(self, key: str, owner: str, lease_ms: int) -> bool:
        return bool(self.redis.set(key, owner, nx=True, px=lease_ms))

    def watch(self, key: str, owner: str, lease_ms: int) -> None:
        stop = self.watchdogs[owner] = threading.Event()
        threading.Thread(target=self.renew, args=(key, owner, lease_ms, stop), daemon=True).start()

    def renew(self, key: str, owner: str, lease_ms: int, stop: threading.Event) -> None:
        while not stop.wait(lease_ms / 3000):
            with contextlib.suppress(redis.RedisError):
                if not self.redis.eval(RENEW, 1, key, owner, lease_ms):
                    return

    def unwatch(self, owner: str) -> None:
        if stop := self.watchdogs.pop(owner, None):
            stop.set()

    def release(self, key: str, owner: str) -> Released:
        self.unwatch(owner)
        removed = self.redis.eval(RELEASE, 1, key, owner)
        return "removed" if removed else "not-held"

    def close(self) -> None:
        self.redis.close()


serve("my-lock", "0.1.0", MyLock)
