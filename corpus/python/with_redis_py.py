import redis
from driver import Held, serve
from redis.lock import Lock, LockError


class Client:
    def __init__(self, request):
        server = request["servers"][0]
        self.redis = redis.StrictRedis(server["host"], server["port"], password=server["password"])

    def acquire(self, request):
        lock = Lock(self.redis, request["key"], timeout=request["lease_ms"] / 1000)
        if not lock.acquire(blocking_timeout=request["timeout_ms"] / 1000):
            return None
        return Held(lambda: self.release(lock))

    def release(self, lock):
        try:
            lock.release()
            return "removed"
        except LockError:
            return "not-held"

    def close(self):
        self.redis.connection_pool.disconnect()


serve("redis-py", redis.__version__, Client)
