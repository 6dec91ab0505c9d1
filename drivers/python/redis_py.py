"""The driver of python-redis."""

from typing import Any

import redis
from driver import Acquire, Held, Open, Released, redis_arguments, serve


def connect(request: Open) -> Any:
    hosts = [(server["host"], server["port"]) for server in request["servers"]]
    first = request["servers"][0]
    login: dict[str, Any] = {"username": first["username"], "password": first["password"], "ssl": first["tls"]}
    if request["topology"] == "redis-sentinel":
        sentinel: Any = redis.Sentinel
        own = {**login, "username": request["sentinel_username"], "password": request["sentinel_password"]}
        return sentinel(hosts, sentinel_kwargs=own).master_for(request["path"], **login)
    if request["topology"] == "redis-cluster":
        return redis.RedisCluster(*hosts[0], **login)
    if request["topology"] == "redis-replicated":
        raise ValueError("redis-py finds a master only through Sentinel: set sentinels: 3")
    return redis.Redis(**redis_arguments(first))


class RedisPy:
    def __init__(self, request: Open) -> None:
        self.redis = connect(request)

    def acquire(self, request: Acquire) -> Held | None:
        lock = self.redis.lock(request["key"], timeout=request["lease_ms"] / 1000)

        def release() -> Released:
            try:
                lock.release()
            except redis.exceptions.LockNotOwnedError:
                return "not-held"
            return "removed"

        return Held(release) if lock.acquire(blocking_timeout=request["timeout_ms"] / 1000) else None

    def close(self) -> None:
        self.redis.close()


serve("redis-py", redis.__version__, RedisPy)
