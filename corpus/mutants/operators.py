"""Applies each mutation operator wherever it fits."""

import re
from collections.abc import Iterator

from bases import BASES, Lock, Request, Step

READS = {"TIME", "GET", "EXISTS", "PTTL", "HGET", "HEXISTS", "HLEN", "ZSCORE", "ZCARD"}
OPTIONS = {"nx": " NX", "px": " PX lease"}
SCOPES = ["thread", "client", "process", "constant"]


def is_read_by(step: Step, later: tuple[Step, ...]) -> bool:
    return any(step.name in re.findall(r"\w+", f"{it.command} {it.guard} {it.when}") for it in later)


def step_changes(step: Step, later: tuple[Step, ...]) -> Iterator[tuple[str, tuple[Step, ...]]]:
    if not is_read_by(step, later):
        yield f"drop-{step.name}", ()
    for name, option in OPTIONS.items():
        if option in step.command:
            yield f"drop-{name}", (step._replace(command=step.command.replace(option, "")),)
    if step.when:
        yield f"drop-{step.name}-condition", (step._replace(when=""),)
    if step.guard:
        yield f"ignore-{step.name}", (step._replace(guard=""),)


def request_changes(request: Request) -> Iterator[tuple[str, tuple[Request, ...]]]:
    steps = request.steps
    for index, step in enumerate(steps):
        before, after = steps[:index], steps[index + 1 :]
        for name, changed in step_changes(step, after):
            yield name, (request._replace(steps=before + changed + after),)
        if index:
            yield f"split-{index}", (request._replace(steps=before), request._replace(steps=steps[index:]))
    yield "ignore-reply", (request._replace(ignores_reply=True),)
    yield "ignore-error", (request._replace(ignores_error=True),)
    yield "repeat-always", (request._replace(repeat="always"),)
    yield "repeat-after-error", (request._replace(repeat="after-error"),)


def simplified(requests: tuple[Request, ...]) -> tuple[Request, ...]:
    """Removes what has no effect, so that identical mutants compare equal."""
    result: tuple[Request, ...] = ()
    later: tuple[Step, ...] = ()
    for request in reversed(requests):
        steps: tuple[Step, ...] = ()
        for step in reversed(request.steps):
            if request.ignores_reply and not steps:
                step = step._replace(guard="")
            if step.guard or step.command.split()[0] not in READS or is_read_by(step, steps + later):
                steps = (step, *steps)
        if steps:
            ignores_reply = request.ignores_reply and any(it.guard for it in steps)
            result, later = (request._replace(steps=steps, ignores_reply=ignores_reply), *result), steps + later
    return result


def mutants(base: Lock) -> Iterator[tuple[str, Lock]]:
    for operation, (request,) in base.operations.items():
        for name, changed in request_changes(request):
            yield f"{operation}.{name}", base._replace(operations={**base.operations, operation: simplified(changed)})
    for scope in SCOPES:
        yield f"owner.reuse-{scope}", base._replace(owner=scope)


def family(base: str) -> dict[str, Lock]:
    """A base and its distinct mutants, by name."""
    locks = {base: BASES[base]}
    for name, lock in mutants(BASES[base]):
        if lock not in locks.values():
            locks[f"{base}.{name}"] = lock
    return locks
