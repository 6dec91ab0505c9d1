"""What a client does in each call, without I/O. The driver and the search both run this code.

A call is a generator. It yields each request, and is sent the reply, or None after an error.
"""

from collections.abc import Callable, Generator
from functools import cache
from types import CodeType
from typing import NamedTuple

from bases import Lock, Step, Value

Variables = tuple[tuple[str, Value], ...]


class Ticket(NamedTuple):
    """The arguments of one attempt, which the expressions of its steps can read."""

    key: str
    counter: str
    owner: str
    entry: str  # unique, even if the owner value is not
    lease: int
    permits: int
    shared: int


class Send(NamedTuple):
    operation: str
    position: int
    ticket: Ticket
    variables: Variables  # the replies to the operation's earlier steps


class Reply(NamedTuple):
    passed: bool  # whether every guard held
    variables: Variables


class Memory(NamedTuple):
    """What one thread remembers about one key."""

    holds: tuple[Ticket, ...] = ()
    abandoned: tuple[Ticket, ...] = ()  # what a failed request may have left on the server


class Outcome(NamedTuple):
    succeeded: bool | None  # None after an error
    memory: Memory
    token: int = 0


Call = Generator[Send, Reply | None, Outcome]


@cache
def compiled(expression: str) -> CodeType:
    return compile(expression, "step", "eval")


def interpret(steps: tuple[Step, ...], scope: dict[str, Value], redis: Callable[..., Value]) -> Reply:
    """Runs steps one command at a time. `scope` has the variables, and receives the replies."""
    scope.update({it.name: 0 for it in steps})
    passed = True
    for step in steps:
        if not step.when or eval(compiled(step.when), {}, scope):
            words = (it if it.isupper() else eval(compiled(it), {}, scope) for it in step.command.split())
            scope[step.name] = redis(*words)
        if not (passed := not step.guard or eval(compiled(step.guard), {}, scope)):
            break
    return Reply(passed, tuple((it.name, scope[it.name]) for it in steps))


def perform(lock: Lock, operation: str, ticket: Ticket) -> Generator[Send, Reply | None, Reply | None]:
    variables: Variables = ()
    for position, request in enumerate(lock.operations[operation]):
        send = Send(operation, position, ticket, variables)
        reply = yield send
        if request.repeat == ("always" if reply else "after-error"):
            reply = yield send
        if reply:
            variables += reply.variables
            if not reply.passed and not request.ignores_reply:
                return Reply(False, variables)
        elif not request.ignores_error:
            return None
    return Reply(True, variables)


def attempt(lock: Lock, memory: Memory, ticket: Ticket) -> Call:
    for abandoned in memory.abandoned:
        if not (yield from perform(lock, "cleanup", abandoned)):
            return Outcome(None, memory)
    if lock.reentrant and memory.holds:
        ticket = ticket._replace(owner=memory.holds[-1].owner)
    reply = yield from perform(lock, "acquire", ticket)
    if reply and reply.passed:
        # The protocol needs a positive token, also from a mutant that has none.
        return Outcome(True, Memory((*memory.holds, ticket)), int(dict(reply.variables).get("token", 0)) + 1)
    if reply and (not lock.cleans_denials or (yield from perform(lock, "cleanup", ticket))):
        return Outcome(False, memory)
    yield from perform(lock, "cleanup", ticket)
    return Outcome(None, memory._replace(abandoned=(*memory.abandoned, ticket)))


def release(lock: Lock, memory: Memory, ticket: Ticket) -> Call:
    holds = tuple(it for it in memory.holds if it != ticket)
    if reply := (yield from perform(lock, "release", ticket)):
        return Outcome(reply.passed, Memory(holds, memory.abandoned))
    return Outcome(None, Memory(holds, (*memory.abandoned, ticket)))


def renew(lock: Lock, memory: Memory, ticket: Ticket) -> Call:
    reply = yield from perform(lock, "renew", ticket)
    return Outcome(reply.passed if reply else None, memory)
