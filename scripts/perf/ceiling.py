"""What the counting proxy adds to a round trip of a driver: python3 ceiling.py LOCKBENCH [ROUNDS].

One redis-py worker acquires a free lock, which is one round trip, in alternating rounds with and without a ceiling.
"""

import json
import socket
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

SCENARIO = """
name: ceiling
strategies: [python-redis]
workloads: [lock-only: {{ keys: 1, hold: 0ms }}]
clients: {{ instances: 1, workers: 1 }}
load: [closed: {{ think: 1ms }}]
backends: {{ redis: {{ address: "redis://127.0.0.1:{port}"{ceiling} }} }}
warmup: 500ms
measure: 2s
trials: 1
controls: false
"""


def acquire_us(lockbench: Path, directory: Path, scenario: str) -> float:
    (directory / "scenario.yaml").write_text(scenario)
    subprocess.run([lockbench, "run", "scenario.yaml"], cwd=directory, check=True, capture_output=True)
    run = json.loads((directory / "runs/latest/run.json").read_text())
    return float(run["cells"][0]["wait_us"]["granted"]["p50"])


def main() -> None:
    lockbench, rounds = Path(sys.argv[1]).resolve(), int(sys.argv[2]) if sys.argv[2:] else 7
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
    with tempfile.TemporaryDirectory() as directory, subprocess.Popen(command, stdout=subprocess.PIPE) as server:
        try:
            assert server.stdout and any(b"Ready to accept" in line for line in server.stdout)
            ceilings = ["", ", ceiling: { operations: 20000/s, connections: 50 }"]
            scenarios = [SCENARIO.format(port=port, ceiling=ceiling) for ceiling in ceilings]
            pairs = [[acquire_us(lockbench, Path(directory), it) for it in scenarios] for _ in range(rounds)]
        finally:
            server.terminate()
    added = [proxied - direct for direct, proxied in pairs]
    ratio = statistics.median(proxied / direct for direct, proxied in pairs)
    print(f"added per round trip: {statistics.median(added):.0f} µs ({min(added):.0f} to {max(added):.0f}), {ratio:.2f}x")


if __name__ == "__main__":
    main()
