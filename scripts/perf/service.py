"""Compares the capacity of a captured service with its measured one: service.py LOCKBENCH [SHOP]...

Each shop of reproductions/service is limited by another family. It is captured for a minute, and then loaded by
its own generator until 1% of one kind of request is late. About twenty minutes for each shop on an idle machine.
"""

import json
import math
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

PROJECT = Path(__file__).parents[2] / "reproductions/service"
SHOPS = ["item", "merchant", "ledger"]
LATE = 0.01
TARGET = 6
ERROR_MAX = 0.15
SECONDS = 60
ROUNDS = 6


@dataclass
class Shop:
    port: str
    process: subprocess.Popen[str]

    def late(self, scale: float, seconds: int, seed: int, segments: str = "") -> float:
        """Sends this load, and returns the share of late requests, for the kind where that is highest."""
        assert self.process.stdin and self.process.stdout
        print(f"{scale} {seconds} {seed} {segments}".strip(), file=self.process.stdin, flush=True)
        return float(self.process.stdout.readline())

    def capture(self, path: Path) -> None:
        command = ["redis-cli", "-h", "127.0.0.1", "-p", self.port, "monitor"]
        with path.open("w") as file, subprocess.Popen(command, stdout=file) as monitor:
            time.sleep(0.1)
            self.late(1, SECONDS, 1)
            monitor.terminate()

    def capacity(self) -> float:
        """The multiple at which 1% are late, as the mean of the last steps of a stochastic approximation."""
        scales = [3.5]
        for number in range(ROUNDS):
            late = min(max(self.late(scales[-1], SECONDS, 10 + number), LATE / 10), LATE * 20)
            scales.append(scales[-1] * (LATE / late) ** (0.12 / math.sqrt(number + 1)))
        return math.prod(scales[-3:]) ** (1 / 3)


@contextmanager
def opened(name: str) -> Iterator[Shop]:
    """A warm shop on a Redis of its own."""
    with socket.create_server(("127.0.0.1", 0)) as reserved:
        port = str(reserved.getsockname()[1])
    redis = ["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", ""]
    java = ["mvn", "-q", "-f", str(PROJECT), "compile", "exec:java", "-Dexec.mainClass=Shop", f"-Dexec.args={port} {name}"]
    with subprocess.Popen(redis, stdout=subprocess.PIPE, text=True) as server:
        try:
            if not any("Ready to accept" in line for line in server.stdout or []):
                sys.exit("redis-server did not start")
            with subprocess.Popen(java, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
                shop = Shop(port, process)
                shop.late(3, 30, 0)
                yield shop
        finally:
            server.terminate()


def predict(lockbench: str, folder: Path) -> tuple[float, str, str]:
    """Returns the capacity of the capture in `folder`, its limit, and the segments for the target."""
    profile = ["profile", "capture.txt", "--scenario", "shop.yaml", "--slo", "300ms"]
    for arguments in (profile, ["capacity", "shop.yaml", "--target", f"{TARGET}x"]):
        subprocess.run([lockbench, *arguments], cwd=folder, check=True)
    found = json.loads((folder / "runs/latest/run.json").read_text())["capacity"][0]
    splits = found["target"].get("splits", [])
    segments = " ".join(f"{split['family'].replace('{id}', '0')}={split['segments'][0]}" for split in splits)
    return found["scale"], found["families"][0]["family"], segments


def is_right(lockbench: str, name: str) -> bool:
    with opened(name) as shop, tempfile.TemporaryDirectory() as folder:
        shop.capture(Path(folder, "capture.txt"))
        scale, family, segments = predict(lockbench, Path(folder))
        measured = shop.capacity()
        late = shop.late(TARGET, SECONDS, 2, segments)
    error = scale / measured - 1
    print(f"{name}: {scale}x against {measured:.2f}x ({error:+.0%}), limited by {family}; with {segments}, {late:.2%} are late at {TARGET}x")
    return abs(error) <= ERROR_MAX and family == f"lock:{name}:{{id}}" and late <= LATE


def main() -> None:
    lockbench = str(Path(sys.argv[1]).resolve())
    missed = [name for name in sys.argv[2:] or SHOPS if not is_right(lockbench, name)]
    sys.exit(f"missed: {', '.join(missed)}" if missed else 0)


if __name__ == "__main__":
    main()
