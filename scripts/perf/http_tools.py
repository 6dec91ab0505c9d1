"""Compares the HTTP generator with other tools, against nginx: http_tools.py LOCKBENCH [ROUNDS].

Needs nginx and an idle machine, and uses those of wrk, oha and k6 that are on PATH.
Each tool has one thread and 16 requests in flight.
"""

import json
import os
import re
import resource
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

SECONDS, IN_FLIGHT = 4, 16
NGINX = """daemon off; master_process off; pid nginx.pid; error_log error.log;
events {{ worker_connections 1000; }}
http {{
  access_log requests.log combined buffer=1k if=$arg_logged; keepalive_requests 100000000;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  server {{ listen 127.0.0.1:{port}; default_type application/json; return 200 '{{"code":0,"message":"ok"}}'; }}
}}
"""
K6 = 'import http from "k6/http"; export default () => http.get("{url}").json("code");'


class Bench:
    def __init__(self, program: Path, folder: Path, port: int) -> None:
        self.program, self.folder, self.base = program, folder, f"http://127.0.0.1:{port}"
        self.url = f"{self.base}/?user=123456789"

    def start(self, seconds: int, rate: int = 0) -> subprocess.Popen[bytes]:
        """Starts lockbench, in a closed loop unless there is a rate."""
        workload = {
            "request": "GET /?user={{user}}" + ("&logged=1" if rate else ""),
            "admitted": {"$.code": 0},
            "limit": 10_000_000, "window": "1s", "algorithm": "sliding-window", "timeout": "30s",
        }
        scenario = {
            "name": "nginx",
            "strategies": [{"app": {"urls": [self.base]}}],
            "workloads": [{"http-rate-limit": workload}],
            "load": [{"constant": {"rate": f"{rate}/s", "arrivals": "uniform"}} if rate else "closed"],
            "clients": {"agents": 1, "instances": 1, "workers": 256 if rate else IN_FLIGHT},
            "warmup": "0s", "measure": f"{seconds}s", "trials": 1, "gates": [],
        }
        (self.folder / "s.yaml").write_text(json.dumps(scenario))
        return subprocess.Popen([self.program, "run", "s.yaml", "--quiet"], cwd=self.folder, stdout=subprocess.DEVNULL)

    def saved(self, running: subprocess.Popen[bytes], name: str) -> Any:
        running.wait()
        return json.loads(next((self.folder / "runs/latest").rglob(name)).read_text())

    def lockbench(self) -> float:
        """Requests for each second of its agent's CPU time."""
        agent = self.saved(self.start(SECONDS), "trial.json")["agents"][0]
        return float(agent["finished"] / agent["cpu_us"] * 1e6)

    def other(self, name: str) -> float:
        (self.folder / "k6.js").write_text(K6.format(url=self.url))
        command, count = {
            "wrk": (f"wrk -t1 -c{IN_FLIGHT} -d{SECONDS}s {self.url}", r"(\d+) requests in"),
            "oha": (f"oha --no-tui -c{IN_FLIGHT} -z{SECONDS}s {self.url}", r"\[200\] (\d+) responses"),
            "k6": (f"k6 run -q --no-usage-report -u{IN_FLIGHT} -d{SECONDS}s k6.js", r"http_reqs\.*: (\d+)"),
        }[name]
        environment = os.environ | {"GOMAXPROCS": "1", "TOKIO_WORKER_THREADS": "1"}
        before = cpu()
        output = subprocess.check_output(command.split(), cwd=self.folder, env=environment, text=True)
        return int(re.findall(count, output)[0]) / (cpu() - before)

    def checking(self, seconds: int) -> tuple[int, float]:
        """The requests of a closed loop, and the CPU time to check them again."""
        requests = self.saved(self.start(seconds), "trial.json")["agents"][0]["finished"]
        before = cpu()
        subprocess.run([self.program, "judge", "runs/latest"], cwd=self.folder, stdout=subprocess.DEVNULL, check=False)
        return requests, cpu() - before

    def freeze(self, nginx: subprocess.Popen[bytes]) -> None:
        """Pauses the server for the second half of 10 s at 5,000/s."""
        running = self.start(10, 5000)
        while running.poll() is None and not (self.folder / "requests.log").stat().st_size:
            time.sleep(0.001)
        time.sleep(5)
        nginx.send_signal(signal.SIGSTOP)
        time.sleep(5)
        nginx.send_signal(signal.SIGCONT)
        response = self.saved(running, "run.json")["cells"][0]["response_us"]["granted"]
        print(f"frozen: {response['count']} of 50000 scheduled requests")
        for name, expected in (("p90", 4.0), ("p99", 4.9)):
            print(f"{name}: {response[name] / 1e6:.3f} s, analytic {expected} s")


def cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(bench: Bench, nginx: subprocess.Popen[bytes], rounds: int) -> None:
    ratios: dict[str, list[float]] = {name: [] for name in ("oha", "wrk", "k6") if shutil.which(name)}
    for _ in range(rounds):
        ours = bench.lockbench()
        print(f"lockbench: {ours:.0f} requests for each second of CPU time")
        for name, own in ratios.items():
            own.append(ours / bench.other(name))
    for name, own in ratios.items():
        print(f"lockbench / {name}: median {statistics.median(own):.2f}, range {min(own):.2f} to {max(own):.2f}")
    bench.freeze(nginx)
    (few, short), (many, long) = bench.checking(2), bench.checking(20)
    print(f"{many / few:.1f} times the requests take {long / short:.1f} times as long to check")


def main() -> None:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    with tempfile.TemporaryDirectory() as name:
        Path(name, "nginx.conf").write_text(NGINX.format(port=port))
        nginx = subprocess.Popen(["nginx", "-p", name, "-c", "nginx.conf", "-e", "error.log"])
        try:
            while nginx.poll() is None and not Path(name, "nginx.pid").exists():
                time.sleep(0.01)
            measure(Bench(Path(sys.argv[1]).resolve(), Path(name), port), nginx, int((sys.argv[2:] or ["5"])[0]))
        finally:
            nginx.kill()


main()
