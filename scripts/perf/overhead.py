"""Compares the highest rates of two builds in alternating rounds: overhead.py BASE CANDIDATE [ROUNDS]."""

import json
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

STRATEGIES = ["control-in-process", "redis-lua"]
SCENARIO = """name: overhead
strategies: [{strategy}]
workloads: [lock-only: {{ pick: own }}]
clients: {{ instances: 1, workers: 16 }}
warmup: 300ms
measure: 1500ms
trials: 1
controls: false
gates: []
"""


def rate(lockbench: str, strategy: str) -> float:
    """The requests per second of one trial, in which the load generator is the limit."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "s.yaml").write_text(SCENARIO.format(strategy=strategy))
        command = [lockbench, "run", f"{folder}/s.yaml", "--quiet", "--out", folder]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        run = json.loads(Path(folder, "latest/run.json").read_text())
    return float(run["cells"][0]["served"]["median"])


def main() -> None:
    base, candidate = sys.argv[1:3]
    rounds = int(sys.argv[3]) if len(sys.argv) > 3 else 10

    for strategy in STRATEGIES:
        ratios = []
        for number in range(rounds):
            order = [base, candidate] if number % 2 == 0 else [candidate, base]
            rates = {lockbench: rate(lockbench, strategy) for lockbench in order}
            ratios.append(rates[candidate] / rates[base])

        low, median, high = statistics.quantiles(ratios)
        print(f"{strategy}: {median:.3f} of the base (quartiles {low:.3f} to {high:.3f}), {rates[base]:.0f}/s")


if __name__ == "__main__":
    main()
