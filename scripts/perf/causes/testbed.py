"""Starts what a case needs besides lockbench, and runs lockbench on it."""

import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from case import Case, remedied

PARTS = Path(__file__).resolve().with_name("parts")
TIME_LIMIT_S = 900
# 1 is a failed gate or an unknown verdict, after which the results are complete.
EXIT_CODES_WITH_RESULTS = (0, 1)


class RunFailed(Exception):
    """A case could not be measured."""


@contextmanager
def process(command: list[str], folder: Path | None = None) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.PIPE, text=True) as child:
        try:
            yield child
        finally:
            child.kill()


@contextmanager
def busy_loops(count: int) -> Iterator[None]:
    with ExitStack() as loops:
        for _ in range(count):
            loops.enter_context(process(["sh", "-c", "while :; do :; done"]))
        yield


def await_line(child: subprocess.Popen[str], words: str) -> str:
    for line in child.stdout or []:
        if words in line:
            return line
    raise RunFailed(f"{child.args!r} ended before it listened")


class Testbed:
    """A working directory with the parts that scenarios name by relative paths."""

    def __init__(self, lockbench: Path, folder: Path) -> None:
        self.lockbench = lockbench
        self.folder = folder
        shutil.copy(PARTS / "shop.py", folder)

        for source in PARTS.glob("*.c"):
            subprocess.run(["cc", "-std=gnu23", "-shared", "-fPIC", "-o", folder / f"{source.stem}.so", source], check=True)

        slow_redis = folder / "slow-redis"
        slow_redis.write_text(f'#!/bin/sh\nLD_PRELOAD="{folder}/slow_server.so" exec redis-server "$@"\n')
        slow_redis.chmod(0o755)

        new_driver = [str(lockbench), "driver", "new", "python", "redis-py"]
        subprocess.run(new_driver, cwd=folder, check=True, stdout=subprocess.DEVNULL)
        shutil.copy(PARTS / "tunable_lock.py", folder / "redis-py/my_lock.py")

    def run(
        self, case: Case, scenario: dict[str, Any], flags: Sequence[str] = (), changes: Sequence[dict[str, Any]] = ()
    ) -> Path:
        """Runs the scenario of a case with the changes of a remedy, and returns the directory of the run."""
        with ExitStack() as running:
            if case.redis:
                port = self.start_external_redis(case, running)
                scenario = scenario | {"backends": {"redis": f"redis://127.0.0.1:{port}"}}
            (self.folder / "scenario.yaml").write_text(json.dumps(remedied(scenario, list(changes))))

            running.enter_context(busy_loops(case.loops_per_core * len(os.sched_getaffinity(0))))
            return self.run_lockbench(["run", *flags], case.preload)

    def start_external_redis(self, case: Case, running: ExitStack) -> int:
        """Returns the port for the clients."""
        with socket.create_server(("127.0.0.1", 0)) as free:
            port: int = free.getsockname()[1]
        redis = [case.redis, "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
        await_line(running.enter_context(process(redis, self.folder)), "Ready to accept")

        if case.freeze_ms:
            running.enter_context(process([sys.executable, str(PARTS / "blocker.py"), str(port), str(case.freeze_ms)]))
        if not case.proxy:
            return port

        proxy = running.enter_context(process([sys.executable, str(PARTS / "proxy.py"), str(port), *case.proxy]))
        return int(await_line(proxy, "listening on").split()[-1])

    def run_lockbench(self, arguments: list[str], preload: str) -> Path:
        environment = dict(os.environ)
        environment.pop("LOCKBENCH_SERVER_WARMUP", None)
        if preload:
            environment["LD_PRELOAD"] = str(self.folder / f"{preload}.so")

        out = Path(tempfile.mkdtemp(prefix="runs-", dir=self.folder))
        command = [str(self.lockbench), *arguments, "scenario.yaml", "--allow-exec", "--quiet", "--out", out.name]
        try:
            ended = subprocess.run(
                command, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=TIME_LIMIT_S, check=False
            )
        except subprocess.TimeoutExpired as error:
            raise RunFailed(f"lockbench did not end within {TIME_LIMIT_S} s") from error

        if ended.returncode not in EXIT_CODES_WITH_RESULTS or not (out / "latest/run.json").exists():
            raise RunFailed(f"lockbench exited with {ended.returncode}:\n{ended.stdout}{ended.stderr}")
        return (out / "latest").resolve()
