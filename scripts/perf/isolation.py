"""What `isolate` costs: isolation.py LOCKBENCH [ROUNDS]. Needs an idle machine.

It measures the rate of the example shop, and the time of one connection, with and without it in alternating rounds.
"""

import json
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

EXAMPLE = Path(__file__).resolve().parents[2] / "examples/shop"
LOAD = "load: [closed]\nserver-warmup: 12s\nwarmup: 1s\nmeasure: 10s\ntrials: 1\ngates: []\n"

# Runs as a command of `schema`, and writes the median microseconds of a connection to the run's Redis.
CONNECT = """
import socket, statistics, sys, time
times = []
for _ in range(500):
    with socket.socket() as link:
        began = time.perf_counter()
        link.connect(("127.0.0.1", int(sys.argv[1])))
        times.append(time.perf_counter() - began)
    time.sleep(0.001)
open(sys.argv[2], "w").write(str(statistics.median(times) * 1e6))
"""


def measure(isolate: bool, folder: Path) -> dict[str, float]:
    (folder / "connect.py").write_text(CONNECT)
    timing = json.dumps(["python3", str(folder / "connect.py"), "{{redis.port}}", str(folder / "connect.txt")])
    options = f"isolate: {json.dumps(isolate)}\n      schema: [schema.sql, command: {timing}]"

    # The first workload is the correct one with a lock.
    first_workload = (EXAMPLE / "scenario.yaml").read_text().split("  - http-sale: { <<")[0]
    scenario = folder / "scenario.yaml"
    scenario.write_text(first_workload.replace("schema: schema.sql", options) + LOAD)

    arguments = ["run", str(scenario), "--allow-exec", "--quiet", "--out", str(folder)]
    subprocess.run([Path(sys.argv[1]).resolve(), *arguments], cwd=EXAMPLE, stdout=subprocess.DEVNULL, check=True)
    cell = json.loads((folder / "latest/run.json").read_text())["cells"][0]
    return {"rate": cell["served"]["median"], "connect": float((folder / "connect.txt").read_text())}


def summary(values: list[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f})"


def main(folder: Path) -> None:
    ratios = []
    delays = []
    for number in range(int(sys.argv[2]) if sys.argv[2:] else 6):
        order = [True, False] if number % 2 else [False, True]
        results = {isolate: measure(isolate, folder) for isolate in order}
        print(f"with: {results[True]}, without: {results[False]}", flush=True)
        ratios.append(results[True]["rate"] / results[False]["rate"])
        delays.append(results[True]["connect"] - results[False]["connect"])
    print(f"share of the rate: {summary(ratios)}; microseconds added to a connection: {summary(delays)}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(Path(temporary))
