"""Adapters for locks that take a callback, and for locks that use asyncio."""

import asyncio
from collections.abc import Awaitable, Callable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from threading import Event, Thread, local
from typing import Any, NamedTuple, Protocol

from driver import Acquire, Held, Open, Released, serve


def hold_during(run: Callable[[Callable[[], None]], object]) -> Held | None:
    """Adapts `run(work)`, which calls `work` while it holds the lock, or returns without calling it."""
    entered: Future[object] = Future()
    leave = Event()

    def work() -> None:
        entered.set_result(None)
        leave.wait()

    def release() -> Released:
        leave.set()
        ended.result()
        return "unverified"

    thread = ThreadPoolExecutor(1)
    ended = thread.submit(run, work)
    thread.shutdown(wait=False)
    wait([entered, ended], return_when=FIRST_COMPLETED)
    if entered.done():
        return Held(release)
    ended.result()
    return None


class AsyncHeld(NamedTuple):
    """An acquired lock, with its fencing token if it has one."""

    release: Callable[[], Awaitable[Released]]
    token: int | None = None
    lost_at: Callable[[], float | None] = lambda: None


class AsyncClient(Protocol):
    """Like `Client`. All calls of one worker run in the same task."""

    async def acquire(self, request: Acquire) -> AsyncHeld | None: ...

    async def close(self) -> None: ...


class EventLoop:
    """An event loop on a thread of its own, with one task for each calling thread."""

    def __init__(self) -> None:
        self.loop, self.caller = asyncio.new_event_loop(), local()
        self.tasks: list[asyncio.Task[None]] = []
        Thread(target=self.loop.run_forever).start()

    def run[T](self, call: Awaitable[T]) -> T:
        if not hasattr(self.caller, "queue"):
            self.caller.queue = asyncio.run_coroutine_threadsafe(self.start_task(), self.loop).result()
        result: Future[T] = Future()
        self.loop.call_soon_threadsafe(self.caller.queue.put_nowait, (call, result))
        return result.result()

    async def start_task(self) -> asyncio.Queue[tuple[Awaitable[Any], Future[Any]]]:
        queue: asyncio.Queue[tuple[Awaitable[Any], Future[Any]]] = asyncio.Queue()

        async def work() -> None:
            while True:
                call, result = await queue.get()
                try:
                    result.set_result(await call)
                except (Exception, asyncio.CancelledError) as error:
                    result.set_exception(error)

        self.tasks.append(asyncio.create_task(work()))
        return queue


def serve_async(library: str, version: str, open_client: Callable[[Open], Awaitable[AsyncClient]]) -> None:
    """Like `serve`, with all clients on one event loop."""
    loop = EventLoop()

    class Blocking:
        def __init__(self, request: Open) -> None:
            self.client = loop.run(open_client(request))

        def acquire(self, request: Acquire) -> Held | None:
            held = loop.run(self.client.acquire(request))
            return None if held is None else Held(lambda: loop.run(held.release()), held.token, held.lost_at)

        def close(self) -> None:
            loop.run(self.client.close())

    serve(library, version, Blocking)
