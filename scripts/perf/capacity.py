"""Checks `lockbench capacity` against queueing theory: capacity.py LOCKBENCH. About six minutes on an idle machine."""

import json
import random
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

SLO = 0.1
SCENARIO = """name: capacity-accuracy
seed: {seed}
strategies: [postgres-advisory-lock]
workloads: [{workload}]
load: [constant: {{ rate: 1/s, arrivals: {arrivals} }}]
clients: {{ instances: 1, workers: 16 }}
lock: {{ acquire-timeout: 1s }}
slo: {{ response: {slo}s }}
controls: false
gates: []
"""


def search(arrivals: str, seed: int, *flags: str) -> tuple[dict[str, Any], float]:
    """Returns the capacity of a FIFO lock, and its hold plus handoff in seconds."""
    # Only stock can be split to reach a target.
    workload = "seckill: { stock: 1000000, work: 4ms }" if flags else "lock-only: { keys: 1, hold: 4ms }"
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "s.yaml").write_text(SCENARIO.format(seed=seed, arrivals=arrivals, slo=SLO, workload=workload))
        start = time.monotonic()
        command = [sys.argv[1], "capacity", f"{folder}/s.yaml", "--quiet", "--out", folder, *flags]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        run = json.loads(Path(folder, "latest/run.json").read_text())
    found = run["capacity"][0]
    print(arrivals, *flags, f"{found['rate']}/s, {found['limited_by']}, in {time.monotonic() - start:.0f} s", flush=True)
    return found, 1 / run["cells"][0]["ceiling"]["per_second"]


def simulated(service: float) -> float:
    """The highest rate at which the p99 of an M/D/1 queue meets the SLO."""
    low, high = 0.0, 1 / service
    for _ in range(10):
        rate, wait, late, rng = (low + high) / 2, 0.0, 0, random.Random(1)
        for _ in range(500_000):
            wait = max(0.0, wait + service - rng.expovariate(rate))
            late += wait + service > SLO
        low, high = (rate, high) if late <= 5_000 else (low, rate)
    return low


def main() -> None:
    found, service = search("uniform", 1)
    print(f"uniform against 1 / (hold + handoff): {found['rate'] * service:.3f}")
    runs = [search("poisson", seed) for seed in range(1, 6)]
    rates = [found["rate"] for found, _ in runs]
    median = statistics.median(rates)
    print(f"Poisson against the simulation: {median / simulated(statistics.median(s for _, s in runs)):.3f}")
    print(f"five searches against their median: {min(rates) / median:.3f} to {max(rates) / median:.3f}")
    print("target:", search("poisson", 5, "--target", "2000/s")[0]["target"])


if __name__ == "__main__":
    main()
