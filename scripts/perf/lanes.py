"""Compares lanes with `--jobs 1`: lanes.py LOCKBENCH [SEARCHES] [CHOICES] [BUSY].

It runs seeded capacity searches and choices both ways, in alternating order, beside BUSY busy loops. It fails if a
verdict differs, or a capacity by more than 5 %. The default of 10 and 3 takes about an hour on an idle machine.
"""

import json
import random
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

TOLERANCE = 0.05
LOG_SECONDS = 10

type Scenario = dict[str, object]
type Run = dict[str, Any]


def search(seed: int, folder: Path) -> Scenario:
    """A sale with a best-seller: a replayed log for an even seed, and otherwise a constant rate."""
    dice = random.Random(seed)
    items, work_ms = dice.choice([5, 20, 100]), dice.choice([10, 15, 25])
    load: Scenario = {"constant": {"rate": "50/s"}}
    if seed % 2 == 0:
        weights = [1 / rank for rank in range(1, items + 1)]
        times = sorted(dice.uniform(0, LOG_SECONDS) for _ in range(50 * LOG_SECONDS))
        rows = [f"{1_762_862_400 + at:.3f},{dice.choices(range(items), weights)[0]}\n" for at in times]
        (folder / "orders.csv").write_text("at,item\n" + "".join(rows))
        load = {"replay": {"file": "orders.csv", "time": "at", "key": "item"}}
    keys: Scenario = {} if seed % 2 == 0 else {"keys": items, "pick": "zipf"}
    return {
        "name": f"search {seed}",
        "seed": seed,
        "strategies": [dice.choice(["redis-lua", "redisson-lock"])],
        "workloads": [{"lock-only": {**keys, "hold": f"{work_ms}ms"}}],
        "load": [load],
        "clients": {"instances": 2, "workers": 32},
        "lock": {"lease": "10s", "acquire-timeout": "2s"},
        "slo": {"response": "200ms", "percentile": "p95"},
    }


def choice(seed: int) -> Scenario:
    candidates = [
        ["redis-lua", "zookeeper-mutex"],
        ["redlock", "etcd-mutex"],
        [{"redis-lua": {"backend": "redis-replicated"}}, "redlock"],
    ]
    return {
        "name": f"choice {seed}",
        "seed": seed,
        "strategies": candidates[seed % len(candidates)],
        "workloads": [{"seckill": {"items": 200, "work": "20ms"}}],
        "load": [{"constant": {"rate": "40/s"}}],
        "slo": {"response": "300ms"},
    }


def answer(lockbench: str, command: str, folder: Path, jobs: list[str]) -> tuple[float, Run]:
    start = time.monotonic()
    ended = subprocess.run([lockbench, command, "s.yaml", "-q", *jobs], cwd=folder, capture_output=True, check=False)
    if ended.returncode > 1:
        sys.exit(ended.stderr.decode())
    return time.monotonic() - start, json.loads((folder / "runs/latest/run.json").read_text())


def verdicts(run: Run) -> list[object]:
    if found := run.get("choice"):
        outcomes = [(candidate["outcome"], candidate["at_load"]) for candidate in found["candidates"]]
        return [found["recommended"], found["if_second_holder_is_tolerable"], *outcomes]
    return [run["cells"][0]["verdict"], run["capacity"][0]["limited_by"]]


def agrees(lockbench: str, command: str, seed: int) -> bool:
    with tempfile.TemporaryDirectory() as work:
        folder = Path(work)
        scenario = choice(seed) if command == "choose" else search(seed, folder)
        (folder / "s.yaml").write_text(json.dumps(scenario))
        ways = [["--jobs", "1"], []]
        order = 1 if seed // 2 % 2 else -1
        (serial_seconds, serial), (seconds, lanes) = [answer(lockbench, command, folder, way) for way in ways[::order]][
            ::order
        ]

    ratio = lanes["capacity"][0]["rate"] / serial["capacity"][0]["rate"] if command == "capacity" else 1.0
    is_same = verdicts(serial) == verdicts(lanes)
    found = verdicts(lanes) if is_same else f"{verdicts(lanes)}, but {verdicts(serial)} with one job"
    capacity = f", capacity {ratio:.3f}" if command == "capacity" else ""
    print(f"{scenario['name']}: {seconds:.0f} s of {serial_seconds:.0f} s{capacity}, {found}", flush=True)
    return is_same and abs(ratio - 1) <= TOLERANCE


def main() -> None:
    lockbench = str(Path(sys.argv[1]).resolve())
    given = [int(word) for word in sys.argv[2:]]
    searches, choices, busy = [*given, *(10, 3, 0)[len(given) :]]
    with ExitStack() as loops:
        for _ in range(busy):
            loops.callback(loops.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"])).kill)
        results = [agrees(lockbench, "capacity", seed) for seed in range(searches)]
        results += [agrees(lockbench, "choose", seed) for seed in range(choices)]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
