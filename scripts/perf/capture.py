"""Times `lockbench profile` on captures of one and ten million lines: capture.py LOCKBENCH [ROUNDS] [LINES].

It then measures what one `redis-cli monitor` costs a saturated Redis of its own. The captures need up to 2 GB in the
temporary folder. About five minutes on an idle machine.
"""

import gzip
import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from itertools import count, islice
from pathlib import Path

SECONDS_MAX = 30
MIB_MAX = 500
GROWTH_MAX = 12
START = 1_762_862_400
REAL = Path(__file__).parents[2] / "crates/replay/tests/captures/redis-7.0/node1.txt.gz"
REAL_SECONDS = 30
CLIENT = "[0 127.0.0.1:50000]"


def libraries() -> Iterator[str]:
    """The capture of real clients and other traffic, again and again."""
    with gzip.open(REAL, "rt") as file:
        lines = [(int(line[:10]), line[10:]) for line in list(file)[1:-1]]
    for shift in count(0, REAL_SECONDS):
        for second, rest in lines:
            yield f"{second + shift}{rest}"


def moment(number: int) -> str:
    return f"{START + number // 10_000}.{number % 10_000:04}00"


def orders() -> Iterator[str]:
    """Nothing but locks, each with a key of its own."""
    for number in count(0, 2):
        yield f'{moment(number)} {CLIENT} "SET" "lock:order:{number}" "{number:032x}" "NX" "PX" "3000"\n'
        yield f'{moment(number + 1)} {CLIENT} "DEL" "lock:order:{number}"\n'


def markers() -> Iterator[str]:
    """Nothing but keys that are never released, which take the most memory."""
    for number in count():
        yield f'{moment(number)} {CLIENT} "SET" "seen:{number}" "1" "NX" "EX" "86400"\n'


def profile(capture: Path, lines: int) -> tuple[float, float]:
    """Returns the seconds and the MiB."""
    start = time.monotonic()
    command = [sys.argv[1], "profile", str(capture), "--format", "json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as child:
        said = "".join(child.stdout or [])
        _, status, usage = os.wait4(child.pid, 0)
    if status != 0 or json.loads(said)["commands"] != lines:
        sys.exit(f"profile did not read {lines} lines:\n{said}")
    return time.monotonic() - start, usage.ru_maxrss / 1_024


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):.2f} ({min(values):.2f}-{max(values):.2f})"


def meets_limits(source: Callable[[], Iterator[str]], rounds: int, large: int) -> bool:
    small = large // 10
    costs: dict[int, list[tuple[float, float]]] = {small: [], large: []}
    with tempfile.TemporaryDirectory() as folder:
        for lines in costs:
            with Path(folder, str(lines)).open("w") as file:
                file.writelines(islice(source(), lines))
        for number in range(rounds):
            for lines in (small, large) if number % 2 else (large, small):
                costs[lines].append(profile(Path(folder, str(lines)), lines))

    seconds = [seconds for seconds, _ in costs[large]]
    growth = [many / few for (few, _), many in zip(costs[small], seconds, strict=True)]
    mib = max(mib for _, mib in costs[large])
    print(f"{source.__name__}, {large:,} lines: {spread(seconds)} s, {mib:.0f} MiB, {spread(growth)} times a tenth", flush=True)
    return statistics.median(seconds) <= SECONDS_MAX and mib <= MIB_MAX and statistics.median(growth) <= GROWTH_MAX


def set_rate(port: str, is_monitored: bool) -> float:
    address = ["-h", "127.0.0.1", "-p", port]
    watcher = ["redis-cli", *address, "monitor" if is_monitored else "ping"]
    with subprocess.Popen(watcher, stdout=subprocess.DEVNULL) as monitor:
        load = ["redis-benchmark", *address, "-t", "set", "-n", "2000000", "-P", "16", "--csv"]
        table = subprocess.run(load, capture_output=True, text=True, check=True).stdout
        monitor.terminate()
    return float(table.splitlines()[-1].split(",")[1].strip('"'))


def print_cost_of_monitor(rounds: int) -> None:
    with socket.create_server(("127.0.0.1", 0)) as reserved:
        port = str(reserved.getsockname()[1])
    command = ["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", ""]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            if not any("Ready to accept" in line for line in server.stdout or []):
                sys.exit("redis-server did not start")
            ratios = [set_rate(port, True) / set_rate(port, False) for _ in range(rounds)]
        finally:
            server.terminate()
    print(f"the rate with one monitor, relative to none: {spread(ratios)}")


def main() -> None:
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 3
    large = int(sys.argv[3]) if len(sys.argv) > 3 else 10_000_000
    missed = [source.__name__ for source in (libraries, orders, markers) if not meets_limits(source, rounds, large)]
    print_cost_of_monitor(rounds)
    sys.exit(f"above {SECONDS_MAX} s, {MIB_MAX} MiB or {GROWTH_MAX} times: {', '.join(missed)}" if missed else 0)


if __name__ == "__main__":
    main()
