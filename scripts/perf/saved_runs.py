"""Times each command that sends no load, and each report format: saved_runs.py LOCKBENCH [ROUNDS].

Each gets a small input, and one with ten times the cells, operations or runs, in alternating rounds. The table has the
median time, the peak memory, and the growth of both. About four minutes on an idle machine.
"""

import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

FACTOR = 10
CELLS = 10
OPERATIONS = 50_000
RUNS = 10
CELL = "redis-lua.lock-only.closed.naive.none.none"
WITHOUT_INPUT = ["list strategies", "explain redlock", "schema", "completions bash", "doctor", "--help"]


def matrix(cells: int) -> dict[str, object]:
    """Many short cells."""
    return {
        "name": "matrix",
        "strategies": ["redis-lua", "redisson-lock"],
        "workloads": [{"seckill": {"items": 4, "stock": 100_000, "work": "1ms"}}],
        "sweep": {"clients.workers": list(range(1, cells // 2 + 1))},
        "slo": {"response": "1s"},
        "warmup": "0ms",
        "measure": "100ms",
        "trials": 3,
        "slices": False,
        "controls": False,
    }


def long_trial(operations: int) -> dict[str, object]:
    """One cell with a long history."""
    return {
        "name": "long",
        "strategies": ["redis-lua"],
        "workloads": [{"lock-only": {"keys": 64, "pick": "uniform", "hold": "0ms"}}],
        "operations": operations,
        "measure": "5m",
        "warmup": "0ms",
        "trials": 1,
        "controls": False,
    }


def prepare(lockbench: str, folder: Path, factor: int) -> None:
    """Writes the scenarios and their runs into `folder`."""
    folder.mkdir()
    for name, scenario in (("matrix", matrix(CELLS * factor)), ("long", long_trial(OPERATIONS * factor))):
        (folder / f"{name}.yaml").write_text(json.dumps(scenario))
        ended = subprocess.run([lockbench, "run", f"{name}.yaml", "-q"], cwd=folder, capture_output=True, check=False)
        if ended.returncode > 1:
            sys.exit(ended.stderr.decode())
        (folder / "runs/latest").resolve().rename(folder / name)
    shutil.copytree(folder / "matrix", folder / "other")
    for number in range(RUNS * factor):
        shutil.copytree(folder / "long", folder / f"night-{number:03}", ignore=shutil.ignore_patterns("cells"))


def commands(lockbench: str) -> list[str]:
    listed = subprocess.run([lockbench, "list", "reports"], capture_output=True, text=True, check=True).stdout
    formats = [line.split()[0] for line in listed.splitlines()]
    lines = [f"plan matrix.yaml --format {name}" for name in ("text", "json")]
    for run in ("matrix", "long"):
        lines += [f"report {run} --format {name}" for name in formats]
        lines += [f"report {run} --details", f"report {run} --lang zh", f"judge {run}", f"gate {run}", f"clean {run}"]
    lines += [f"compare matrix other --format {name}" for name in ("text", "markdown", "json")]
    lines += [f"trend throughput night-* --format {name}" for name in ("text", "svg")]
    return [*lines, f"history long {CELL}", f"history long {CELL} --key 0", *WITHOUT_INPUT]


def cost(lockbench: str, folder: Path, line: str) -> tuple[float, float]:
    """Returns the seconds and the MiB."""
    words = [[str(path) for path in sorted(folder.glob(word))] if "*" in word else [word] for word in line.split()]
    start = time.monotonic()
    command = [lockbench, *(word for group in words for word in group)]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as child:
        said = "".join(child.stderr or [])
        _, status, usage = os.wait4(child.pid, 0)
    # Exit code 1 is an answer, such as a failed gate.
    if os.waitstatus_to_exitcode(status) not in (0, 1):
        sys.exit(f"`{line}` failed:\n{said}")
    return time.monotonic() - start, usage.ru_maxrss / 1_024


def main() -> None:
    lockbench = str(Path(sys.argv[1]).resolve())
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 3
    with tempfile.TemporaryDirectory() as work:
        small, large = Path(work, "small"), Path(work, "large")
        prepare(lockbench, small, 1)
        prepare(lockbench, large, FACTOR)

        print(f"{'':66}{'small s':>8}{'large s':>8}{'growth':>8}{'MiB':>6}{'growth':>8}")
        for line in commands(lockbench):
            costs: dict[Path, list[tuple[float, float]]] = {small: [], large: []}
            for number in range(rounds):
                for folder in (small, large) if number % 2 else (large, small):
                    costs[folder].append(cost(lockbench, folder, line))
            (seconds, mib), (more_seconds, more_mib) = (
                [statistics.median(values) for values in zip(*costs[folder], strict=True)] for folder in (small, large)
            )
            time_columns = f"{seconds:8.2f}{more_seconds:8.2f}{more_seconds / seconds:8.1f}"
            print(f"{line:66}{time_columns}{more_mib:6.0f}{more_mib / mib:8.1f}", flush=True)


if __name__ == "__main__":
    main()
