"""Times whole runs of 200 operations over many keys against a hundred: key_space.py LOCKBENCH [ROUNDS].

The servers are external, because lockbench may not list their keys. Set ZOOKEEPER to host:port to add an ensemble of your own.
"""

import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

TARGET = 1.5
SCENARIO = """name: key-space
strategies: [{strategy}]
workloads: [{workload}]
load: [constant: {{ rate: 1000/s }}]
clients: {{ instances: 2, workers: 8 }}
lock: {{ lease: 10s }}
warmup: 0s
measure: 200ms
trials: 1
controls: false
gates: []
server-warmup: 0s
backends: {{ {backends} }}
"""


def start_redis(stack: ExitStack, folder: str) -> str:
    """Starts a private server and returns its address."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dir", folder]
    server = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
    stack.callback(server.terminate)
    if not any("Ready to accept" in line for line in server.stdout or []):
        sys.exit(f"redis-server did not start on port {port}")
    return f"redis://127.0.0.1:{port}"


def seconds(folder: str, scenario: str) -> float:
    path = Path(folder, "s.yaml")
    path.write_text(scenario)
    start = time.monotonic()
    subprocess.run([sys.argv[1], "run", str(path), "--quiet", "--out", folder], check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - start


def main() -> None:
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 9
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        redis = f"redis: '{start_redis(stack, folder)}', witness: '{start_redis(stack, folder)}'"
        cases = [
            ("redis-lua-fenced", "lock-only: { keys: KEYS }", 1_000_000, redis),
            ("redis-lua-fenced", "seckill: { items: KEYS, work: 1ms }", 100_000, redis),
        ]
        if ensemble := os.environ.get("ZOOKEEPER"):
            cases += [("zookeeper-mutex", "lock-only: { keys: KEYS }", 1_000_000, f"zookeeper: 'zookeeper://{ensemble}'")]
        worst = 0.0
        for strategy, workload, most, backends in cases:
            text = SCENARIO.format(strategy=strategy, workload=workload, backends=backends)
            ratios = []
            for number in range(rounds):
                order = (100, most) if number % 2 else (most, 100)
                times = {keys: seconds(folder, text.replace("KEYS", str(keys))) for keys in order}
                ratios.append(times[most] / times[100])
            median = statistics.median(ratios)
            worst = max(worst, median)
            print(f"{strategy}, {workload.split(':')[0]}, {most:,} keys: {median:.2f} ({min(ratios):.2f}-{max(ratios):.2f})")
    sys.exit(f"above the target of {TARGET}" if worst > TARGET else 0)


if __name__ == "__main__":
    main()
