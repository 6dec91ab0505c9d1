"""Compares `lockbench capacity` on a FIFO lock with a simulation that shares no code with it.

    python3 scripts/perf/capacity.py LOCKBENCH [LOG.csv]

One key has log-normal work, with p50 15.7 ms and p99 79 ms. The SLO is p99 within 200 ms. Without a
log, arrivals are Poisson and the answer is a rate. With a log, whose first column has ISO times,
they are its busiest minute and the answer is a scale.

The simulation adds the time that the real lock took besides the work, which the run measured.
"""

import csv
import json
import math
import random
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from datetime import datetime
from pathlib import Path

STRATEGY = "postgres-advisory-lock"
P50 = 0.0157
P99 = 0.079
SIGMA = math.log(P99 / P50) / 2.3263
SLO = 0.2
LATE_MAX = 0.01
TOLERANCE = 0.15
REQUESTS = 400_000

Arrivals = Callable[[float, random.Random], list[float]]


def poisson(rate: float, chance: random.Random) -> list[float]:
    times = [0.0]
    while len(times) < REQUESTS:
        times.append(times[-1] + chance.expovariate(rate))
    return times


def busiest_minute(log: Path) -> list[float]:
    with log.open() as file:
        rows = list(csv.reader(file))[1:]
    times = [datetime.fromisoformat(row[0][:26]).timestamp() for row in rows]

    counts = Counter(int(moment) for moment in times)
    start = max(sorted(counts), key=lambda first: sum(counts[first + it] for it in range(60)))
    return [moment - start for moment in times if start <= moment < start + 60]


def replay_of(rows: list[float]) -> Arrivals:
    def arrivals(scale: float, chance: random.Random) -> list[float]:
        times = []
        for moment in rows:
            count = int(scale) + (chance.random() < scale % 1)
            copies = [int(moment) + chance.random() for _ in range(count - 1)]
            times += [moment, *copies][:count]
        return sorted(times)

    return arrivals


def late_share(arrivals: Arrivals, load: float, overhead: float) -> float:
    """The share of late requests in one queue, by Lindley's recursion."""
    chance = random.Random(1)
    requests = 0
    late = 0
    while requests < REQUESTS:
        free = 0.0
        for due in arrivals(load, chance):
            free = max(free, due) + chance.lognormvariate(math.log(P50), SIGMA) + overhead
            requests += 1
            late += free - due > SLO
    return late / requests


def simulated(arrivals: Arrivals, overhead: float) -> float:
    low = 0.05
    high = 100.0
    while high / low > 1.005:
        middle = math.sqrt(low * high)
        if late_share(arrivals, middle, overhead) <= LATE_MAX:
            low = middle
        else:
            high = middle
    return low


def main() -> int:
    lockbench = Path(sys.argv[1]).resolve()
    log = Path(sys.argv[2]).resolve() if len(sys.argv) > 2 else None
    scenario = {
        "name": "fifo",
        "strategies": [STRATEGY],
        "workloads": [{"lock-only": {"hold": {"p50": f"{P50 * 1e3:g}ms", "p99": f"{P99 * 1e3:g}ms"}}}],
        "load": [{"replay": {"file": str(log), "busiest": "60s"}} if log else "closed"],
        "clients": {"instances": 1, "workers": 32},
        "controls": False,
        "slo": {"response": f"{SLO * 1e3:g}ms"},
    }

    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "fifo.yaml").write_text(json.dumps(scenario))
        began = time.monotonic()
        subprocess.run([lockbench, "capacity", "fifo.yaml", "--details"], cwd=folder, check=False)
        seconds = time.monotonic() - began
        run = json.loads(Path(folder, "runs/latest/run.json").read_text())

    cell = run["cells"][0]
    overhead = cell["hand_over_us"]["p50"] / 1e6
    found = run["capacity"][0]["scale" if log else "rate"]
    expected = simulated(replay_of(busiest_minute(log)) if log else poisson, overhead)

    print(f"found {found:.3g} in {seconds:.0f} s; simulated {expected:.3g}")
    print(f"ratio {found / expected:.2f}, with a handoff of {overhead * 1e3:.2f} ms")
    return 0 if abs(found / expected - 1) <= TOLERANCE else 1


if __name__ == "__main__":
    sys.exit(main())
