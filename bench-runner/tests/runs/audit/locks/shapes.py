"""Correct locks whose API is not that of the driver protocol. Each fails if it is used beyond its API."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

from adapters import AsyncHeld, hold_during
from base import Lock, correct

THREADS = ThreadPoolExecutor(200)


@correct("tries-once")
class TriesOnce(Lock):
    """Cannot wait, and takes its lease in seconds."""

    options = {"tries-once": True, "whole-seconds": True}

    def acquire(self, request):
        assert (request["timeout_ms"], request["lease_ms"] % 1000) == (0, 0), request
        return super().acquire(request)


@correct("one-connection")
class OneConnection(Lock):
    """Connects once for the whole process."""

    options = {"one-connection": True}
    shared = None

    def __init__(self, request):
        super().__init__(request)
        self.redis = OneConnection.shared = OneConnection.shared or self.redis


@correct("callback")
class Callback(Lock):
    """Holds the lock while a callback runs, and does not report its release."""

    def acquire(self, request):
        return hold_during(lambda work: self.run(request, work))

    def run(self, request, work):
        if held := super().acquire(request):
            try:
                work()
            finally:
                held.release()


@correct("asyncio")
class Asynchronous:
    """Must be released by the task that acquired it."""

    options = {}

    @classmethod
    async def open(cls, request):
        client = cls()
        client.lock = Lock(request)
        return client

    async def acquire(self, request):
        task, held = asyncio.current_task(), await in_thread(self.lock.acquire, request)

        async def release():
            assert asyncio.current_task() is task
            return await in_thread(held.release)

        return held and AsyncHeld(release)

    async def close(self):
        pass


async def in_thread(call, *arguments):
    return await asyncio.get_running_loop().run_in_executor(THREADS, call, *arguments)
