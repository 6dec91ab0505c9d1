import redis
import sherlock
from driver import redis_arguments, serve
from holds import held


class Client:
    def __init__(self, request):
        self.redis = redis.Redis(**redis_arguments(request["servers"][0]))

    def acquire(self, request):
        expire, timeout = request["lease_ms"] // 1000, request["timeout_ms"] / 1000
        lock = sherlock.RedisLock(request["key"], client=self.redis, expire=expire, timeout=timeout)
        try:
            lock.acquire()
        except sherlock.LockTimeoutException:
            return None
        return held(lock, sherlock.LockException)

    def close(self):
        self.redis.close()


serve("sherlock", "0.4.1", Client)
