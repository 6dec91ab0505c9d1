"""Runs a lock against a real Redis, as a client of the driver."""

import threading
import time
import uuid
from functools import cache

import calls
from bases import Lock, Step, Value
from calls import Call, Memory, Outcome, Reply, Send, Ticket
from driver import Acquire, Held, Open, Released
from resp import FAILURES, Redis  # type: ignore[import-not-found]

PROCESS = uuid.uuid4().hex

# The counterpart of `value`.
LUA_VALUE = """local function value(it)
  if type(it) == 'table' then return it.ok and 1 or it[1] * 1000 + math.floor(it[2] / 1000) end
  return it and (tonumber(it) or it) or 0
end"""


def value(reply: Value | list[str] | None) -> Value:
    if isinstance(reply, list):
        return int(reply[0]) * 1000 + int(reply[1]) // 1000
    if reply == "OK":
        return 1
    return int(reply) if isinstance(reply, str) and reply.isdigit() else reply or 0


@cache
def script(steps: tuple[Step, ...], arguments: tuple[str, ...]) -> str:
    """A script that returns whether its guards held, and then the reply to each step."""
    names = ", ".join(it.name for it in steps)
    lines = [LUA_VALUE, "local key, counter = KEYS[1], KEYS[2]"]
    lines += [f"local {name} = value(ARGV[{index}])" for index, name in enumerate(arguments, 1)]
    lines += [f"local {it.name} = 0" for it in steps]
    for step in steps:
        words = ", ".join(f"'{it}'" if it.isupper() else it for it in step.command.split())
        call = f"{step.name} = value(redis.call({words}))"
        lines.append(f"if {step.when} then {call} end" if step.when else call)
        if step.guard:
            lines.append(f"if not ({step.guard}) then return {{0, {names}}} end")
    return "\n".join([*lines, f"return {{1, {names}}}"])


class Thread(threading.local):
    def __init__(self) -> None:
        self.id = uuid.uuid4().hex
        self.memories: dict[str, Memory] = {}


class Client:
    def __init__(self, lock: Lock, request: Open) -> None:
        self.lock, self.redis = lock, Redis(request["servers"][0], 5)
        self.id, self.thread, self.closed = uuid.uuid4().hex, Thread(), False

    def acquire(self, request: Acquire) -> Held | None:
        key, deadline = request["key"], time.monotonic() + request["timeout_ms"] / 1000
        permits, shared = request["permits"] if request["mode"] == "permit" else 1, int(request["mode"] == "shared")
        owners = {"thread": self.thread.id, "client": self.id, "process": PROCESS, "constant": "locked"}
        while True:
            entry = uuid.uuid4().hex
            owner = f"owner:{owners.get(self.lock.owner, entry)}"
            ticket = Ticket(key, f"{key}:token", owner, f"entry:{entry}", request["lease_ms"], permits, shared)
            outcome = self.remember(key, calls.attempt(self.lock, self.thread.memories.get(key, Memory()), ticket))
            if outcome.succeeded:
                return self.hold(outcome.memory.holds[-1], outcome.token, request["renew"])
            left = deadline - time.monotonic()
            if left <= 0:
                return None
            time.sleep(min(0.01, left))

    def hold(self, ticket: Ticket, token: int, renew: bool) -> Held:
        released = threading.Event()
        if renew and "renew" in self.lock.operations:
            threading.Thread(target=self.watch, args=[ticket, released]).start()

        def release() -> Released:
            released.set()
            call = calls.release(self.lock, self.thread.memories[ticket.key], ticket)
            return "removed" if self.remember(ticket.key, call).succeeded else "not-held"

        return Held(release, token if self.lock.tokens else None)

    def watch(self, ticket: Ticket, released: threading.Event) -> None:
        delay = period = ticket.lease / 3000
        while not released.wait(delay) and not self.closed:
            renewed = self.run(calls.renew(self.lock, Memory(), ticket))[0].succeeded
            if renewed is False:
                return
            delay = period if renewed else min(period, 0.05)

    def close(self) -> None:
        self.closed = True

    def remember(self, key: str, call: Call) -> Outcome:
        """Runs a call of this thread, and raises the error that it reports."""
        outcome, error = self.run(call)
        self.thread.memories[key] = outcome.memory
        if outcome.memory == Memory():
            del self.thread.memories[key]
        if outcome.succeeded is None:
            raise ConnectionError("a request failed") from error
        return outcome

    def run(self, call: Call) -> tuple[Outcome, Exception | None]:
        reply, last_error = None, None
        while True:
            try:
                reply = self.send(call.send(reply))
            except FAILURES as error:
                reply, last_error = None, error
            except StopIteration as end:
                return end.value, last_error

    def send(self, send: Send) -> Reply:
        steps = self.lock.operations[send.operation][send.position].steps
        scope = {**send.ticket._asdict(), **dict(send.variables)}
        if len(steps) == 1:
            return calls.interpret(steps, scope, lambda *words: value(self.redis(*words)))
        keys = [scope.pop("key"), scope.pop("counter")][: 1 + self.lock.tokens]
        passed, *replies = self.redis.script(script(steps, tuple(scope)), keys, *scope.values())
        return Reply(bool(passed), tuple(zip((it.name for it in steps), replies)))
