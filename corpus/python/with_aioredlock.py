from adapters import AsyncHeld, serve_async
from aioredlock import Aioredlock, LockAcquiringError


class Client:
    def __init__(self, request):
        servers = [{"host": it["host"], "port": it["port"], "password": it["password"]} for it in request["servers"]]
        self.manager = Aioredlock(servers, internal_lock_timeout=request["session_ms"] / 1000)

    async def acquire(self, request):
        try:
            lock = await self.manager.lock(request["key"], None if request["renew"] else request["lease_ms"] / 1000)
        except LockAcquiringError:
            return None
        return AsyncHeld(lambda: self.release(lock))

    async def release(self, lock):
        try:
            await lock.release()
            return "removed"
        except LockAcquiringError:
            return "not-held"

    async def close(self):
        await self.manager.destroy()


async def open_client(request):
    return Client(request)


serve_async("aioredlock", "0.7.3", open_client)
