import redis
from driver import serve
from holds import held
from redis.lock import Lock, LockError


class Client:
    def __init__(self, request):
        server = request["servers"][0]
        self.redis = redis.StrictRedis(server["host"], server["port"], password=server["password"])

    def acquire(self, request):
        lock = Lock(self.redis, request["key"], timeout=request["lease_ms"] / 1000)
        if not lock.acquire(blocking_timeout=request["timeout_ms"] / 1000):
            return None
        return held(lock, LockError)

    def close(self):
        self.redis.connection_pool.disconnect()


serve("redis-py", redis.__version__, Client)
