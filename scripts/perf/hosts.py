#!/usr/bin/env python3
"""Controller time and memory by the number of hosts, at a fixed load per host.

Usage: scripts/perf/hosts.py LOCKBENCH [RATE_PER_HOST [HOSTS...]]
Everything runs on loopback. Needs nats-server and redis-server.
"""

import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

ROUNDS = 3
SECONDS = 20


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [it.getsockname()[1] for it in sockets]


def start(stack: ExitStack, work: Path, program: str, arguments: str) -> None:
    process = subprocess.Popen([program, *arguments.split()], cwd=work, stdout=subprocess.DEVNULL)
    stack.callback(stack.enter_context(process).terminate)


def measure(lockbench: str, work: Path, ports: list[int], hosts: int, rate: int) -> dict[str, float]:
    nats, redis, witness = (f"127.0.0.1:{port}" for port in ports)
    (work / "scenario.yaml").write_text(f"""
name: hosts
strategies: [redis-lua]
workloads: [serial-number: {{ series: {4 * hosts}, work: 0ms }}]
load: [constant: {{ rate: {rate * hosts}/s, arrivals: uniform }}]
clients: {{ instances: {hosts}, workers: 4 }}
backends: {{ redis: "{redis}", witness: "{witness}" }}
warmup: 0s
measure: {SECONDS}s
trials: 1
controls: false
gates: []
""")
    with ExitStack() as stack:
        for _ in range(hosts):
            start(stack, work, lockbench, f"host --quiet --nats nats://{nats}")
        arguments = f"run scenario.yaml --quiet --nats nats://{nats} --hosts {hosts} --wait 5m"
        run = subprocess.Popen([lockbench, *arguments.split()], cwd=work, stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(run.pid, 0)
        ended = time.time()
    if status != 0:
        sys.exit(f"lockbench exited with {os.waitstatus_to_exitcode(status)}")
    cell = json.loads((work / "runs/latest/run.json").read_text())["cells"][0]
    return {
        "acquisitions": cell["outcomes"]["granted"],
        "CPU, s": usage.ru_utime + usage.ru_stime,
        "time besides the window, s": ended - (work / "runs/latest/plan.json").stat().st_mtime - SECONDS,
        "peak memory, MiB": usage.ru_maxrss / 1024,
        "widest clock bound, ms": max(it["clock_error_us"] for it in cell["hosts"].values()) / 1e3,
        "largest start skew, ms": max(abs(it["start_skew_us"]) for it in cell["hosts"].values()) / 1e3,
    }


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    lockbench = str(Path(sys.argv[1]).resolve())
    rate, *sizes = [int(it) for it in sys.argv[2:]] or [150]
    sizes = sizes or [3, 30]
    os.environ["PATH"] += ":/usr/sbin"
    with ExitStack() as stack:
        work, ports = Path(stack.enter_context(tempfile.TemporaryDirectory())), free_ports(3)
        start(stack, work, "nats-server", f"-a 127.0.0.1 -p {ports[0]} --jetstream -sd . --log nats.log")
        for port in ports[1:]:
            start(stack, work, "redis-server", f"--bind 127.0.0.1 --port {port} --save 86400 1")
        rounds = [[measure(lockbench, work, ports, it, rate) for it in sizes] for _ in range(ROUNDS)]
    print("hosts", *sizes, "last / first", sep=" | ")
    for name in rounds[0][0]:
        medians = (statistics.median(it[name] for it in size) for size in zip(*rounds))
        ratio = statistics.median(it[-1][name] / max(it[0][name], 1e-9) for it in rounds)
        print(name, *(f"{it:.2f}" for it in medians), f"{ratio:.1f}", sep=" | ")


if __name__ == "__main__":
    main()
