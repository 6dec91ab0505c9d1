"""Labels a lock by a breadth-first search of its schedules in the model."""

from collections import deque
from collections.abc import Iterator
from functools import cache
from itertools import product
from typing import NamedTuple

import calls
from bases import Lock
from calls import Memory, Outcome, Reply, Send, Ticket
from model import NEVER, Redis, Store

CALLS = {"acquire": calls.attempt, "renew": calls.renew, "release": calls.release}
RESULTS = {
    "acquire": {True: "granted", False: "denied", None: "error"},
    "renew": {True: "renewed", False: "stops", None: "error"},
    "release": {True: "removed", False: "not-held", None: "error"},
}

# The calls of two threads. The first has the shorter lease. A.1 and A.2 belong to one client.
PLANS = [
    {"A": "acquire renew release acquire", "B": "acquire release"},
    {"A.1": "acquire renew release", "A.2": "acquire release"},
    {"A": "acquire acquire release release", "B": "acquire"},
]


class Actor(NamedTuple):
    name: str
    plan: tuple[str, ...]
    lease: int
    permits: int
    shared: int


class Thread(NamedTuple):
    done: int = 0  # the number of finished calls
    memory: Memory = Memory()
    replies: tuple[Reply | None, ...] = ()  # in the current call
    started: int = 0  # when the current call began
    ends: tuple[float, ...] = ()  # the end of the lease of each hold, as the thread counts it
    latest: int = 0  # no lease of the thread should outlast this time on the server


class State(NamedTuple):
    cast: int
    threads: tuple[Thread, ...] = (Thread(), Thread())
    store: Store = frozenset()
    now: int = 0
    faulted: bool = False
    late: Send | None = None
    token: int = 0  # the highest so far


class Finding(NamedTuple):
    label: str
    text: str


class Search:
    def __init__(self, lock: Lock) -> None:
        self.lock = lock
        # A lease is a few ticks of the clock. It needs two to be renewed before it ends.
        short = 2 if "renew" in lock.operations else 1
        self.long, self.ticks = short + 1, 2 * short
        self.modes = [0, 1] if lock.kind == "read-write" else [0]
        known = lock.operations.__contains__
        self.casts = [
            [
                Actor(name, tuple(filter(known, plan.split())), short + index, permits, modes[index])
                for index, (name, plan) in enumerate(plans.items())
            ]
            for plans in PLANS
            for permits in ([1, 2] if lock.kind == "semaphore" else [1])
            for modes in product(self.modes, repeat=2)
        ]
        self.execute, self.resume, self.probe = cache(self._execute), cache(self._resume), cache(self._probe)

    def label(self) -> Finding | None:
        """The worst label with its shortest schedule, or None if the lock cannot even take a free key."""
        if not self.probe(frozenset(), 0, 1, 0):
            return None
        queue = deque((State(cast), "") for cast in range(len(self.casts)))
        seen: set[State] = set()
        found = {"correct": ""}
        while queue and "unsafe" not in found:
            state, schedule = queue.popleft()
            for after, event, finding in self.moves(state):
                if not finding and after in seen:
                    continue
                seen.add(after)
                queue.append((after, f"{schedule}{event}; "))
                for it in filter(None, [finding, *self.judge(after)]):
                    found.setdefault(it.label, f"{schedule}{event}; {it.text}")
        return next(Finding(it, found[it]) for it in ["unsafe", "blocked", "contract", "correct"] if it in found)

    def _execute(self, store: Store, now: int, send: Send) -> tuple[Store, Reply]:
        redis, steps = Redis(store, now), self.lock.operations[send.operation][send.position].steps
        reply = calls.interpret(steps, {**send.ticket._asdict(), **dict(send.variables)}, redis)
        return redis.store(), reply

    def _resume(self, actor: Actor, done: int, memory: Memory, replies: tuple[Reply | None, ...]) -> Send | Outcome:
        """What follows these replies. A generator cannot be copied, so this replays the call."""
        entry, client = f"{actor.name}#{done}", actor.name[0]
        owner = {"attempt": entry, "thread": actor.name, "constant": "locked"}.get(self.lock.owner, client)
        ticket = Ticket("key", "counter", owner, f"entry:{entry}", actor.lease, actor.permits, actor.shared)
        call = CALLS[actor.plan[done]](self.lock, memory, ticket if actor.plan[done] == "acquire" else memory.holds[-1])
        try:
            return [call.send(it) for it in (None, *replies)][-1]
        except StopIteration as end:
            outcome: Outcome = end.value
            return outcome

    def _probe(self, store: Store, now: int, permits: int, shared: int) -> tuple[int, ...]:
        """The tokens that a newcomer C gets, with one thread for each permit and no interruption."""
        tokens: tuple[int, ...] = ()
        for index in range(permits):
            actor = Actor(f"C.{index}", ("acquire",), self.long, permits, shared)
            replies: tuple[Reply, ...] = ()
            while isinstance(action := self.resume(actor, 0, Memory(), replies), Send):
                store, reply = self.execute(store, now, action)
                replies += (reply,)
            tokens += (action.token,) if action.succeeded else ()
        return tokens

    def moves(self, state: State) -> Iterator[tuple[State, str, Finding | None]]:
        for index, (actor, thread) in enumerate(zip(self.casts[state.cast], state.threads)):
            if thread.done == len(actor.plan):
                continue
            name = f"{actor.name} (reader)" if actor.shared else actor.name
            send = self.resume(actor, thread.done, thread.memory, thread.replies)
            if isinstance(send, Outcome):
                yield self.advance(state, index, (), f"{name} {actor.plan[thread.done]}")
                continue
            part = f" {send.position + 1}" if len(self.lock.operations[send.operation]) > 1 else ""
            event = f"{name} {send.operation}{part}"
            store, reply = self.execute(state.store, state.now, send)
            yield self.advance(state._replace(store=store), index, (reply,), event)
            if not state.faulted:
                # A request that is lost is one that stays in flight.
                faulted = state._replace(faulted=True)
                yield self.advance(faulted._replace(late=send), index, (None,), f"{event} does not arrive")
                yield self.advance(faulted._replace(store=store), index, (None,), f"{event} loses its reply")
        if state.late:
            store = self.execute(state.store, state.now, state.late)[0]
            yield state._replace(store=store, late=None), f"the late {state.late.operation} arrives", None
        if state.now < self.ticks:
            yield state._replace(now=state.now + 1, store=Redis(state.store, state.now + 1).store()), "tick", None

    def advance(
        self, state: State, index: int, reply: tuple[Reply | None, ...], event: str
    ) -> tuple[State, str, Finding | None]:
        actor, thread, finding = self.casts[state.cast][index], state.threads[index], None
        replies, started = thread.replies + reply, thread.started if thread.replies else state.now
        outcome = self.resume(actor, thread.done, thread.memory, replies)
        if isinstance(outcome, Send):
            thread = thread._replace(replies=replies, started=started)
        else:
            call, ends, succeeded = actor.plan[thread.done], thread.ends, outcome.succeeded
            event += f": {RESULTS[call][succeeded]}"
            if call == "release":
                in_flight = state.late and replies[-1:] == (None,)
                expired = started >= thread.latest and not state.faulted
                if (succeeded is False and ends[-1] > state.now) or (succeeded and (in_flight or expired)):
                    finding = Finding("contract", "that result is wrong")
                ends = ends[:-1]
            elif call == "renew" and ends[-1] > state.now and None not in replies:
                # The holder still relies on a watchdog that stopped without cause.
                ends = (*ends[:-1], started + actor.lease if succeeded else NEVER)
            elif call == "acquire" and succeeded:
                ends += (started + actor.lease,)
                if self.lock.tokens:
                    if ends[-1] > state.now and outcome.token <= state.token:
                        finding = Finding("unsafe", "its token is not the highest")
                    elif ends[-1] <= state.now and outcome.token >= state.token and self.holders(state):
                        finding = Finding("unsafe", "its token is not below that of the next holder")
                    state = state._replace(token=max(state.token, outcome.token))
            done = thread.done + 1
            while done < len(actor.plan) and actor.plan[done] != "acquire" and not ends:
                done += 1
            latest = 0 if not ends else thread.latest if call == "release" else state.now + actor.lease
            thread = Thread(done, outcome.memory, ends=ends, latest=latest)
        threads = (thread, state.threads[1]) if index == 0 else (state.threads[0], thread)
        return state._replace(threads=threads), event, finding

    def holders(self, state: State) -> list[Actor]:
        """The threads that are within their lease. A hold ends when its release begins."""
        return [
            actor
            for actor, it in zip(self.casts[state.cast], state.threads)
            if max(it.ends[:-1] if it.replies and actor.plan[it.done] == "release" else it.ends, default=0) > state.now
        ]

    def judge(self, state: State) -> Iterator[Finding]:
        holders, permits = self.holders(state), self.casts[state.cast][0].permits
        for shared in self.modes:
            tokens = self.probe(state.store, state.now, permits, shared)
            modes = [it.shared for it in holders] + [shared] * len(tokens)
            if len(modes) > permits and not all(modes):
                names = [it.name for it in holders] + ["C (reader)" if shared else "C"] * len(tokens)
                probe = ["", "C acquires; ", "C acquires twice; "][len(tokens)]
                yield Finding("unsafe", f"{probe}{' and '.join(dict.fromkeys(names))} hold the lock")
            if self.lock.tokens and tokens and tokens[0] <= state.token:
                yield Finding("unsafe", "C acquires; its token is not the highest")
            if len(self.probe(state.store, state.now + 2 * self.long, permits, shared)) < permits:
                yield Finding("blocked", "all clients crash; C is denied two leases later")
            if len(tokens) < permits and not state.faulted and not any(it.ends or it.replies for it in state.threads):
                yield Finding("contract", "C is denied although nobody holds the lock")
