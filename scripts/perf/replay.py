"""Times `lockbench plan` on logs of one and ten million rows: replay.py LOCKBENCH [ROUNDS] [ROWS].

Nine in ten rows have a key of their own, as order ids do. The window is the whole log, which takes the most memory.
The logs of one format need up to 2 GB in the temporary folder. About ten minutes on an idle machine.
"""

import os
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

SECONDS_MAX = 30
MIB_MAX = 500
GROWTH_MAX = 12
START = 1_762_862_400
ROWS_PER_SECOND = 1_000
SCENARIO = """name: replay
strategies: [redis-lua]
workloads: [lock-only]
load: [replay: {{ file: '{file}', {columns} }}]
"""


@dataclass
class Format:
    name: str
    columns: str
    header: str
    # For strftime.
    second: str
    # Takes the second, the millisecond, the key and the work in milliseconds.
    line: Callable[[str, int, int, int], str]


@dataclass
class Cost:
    seconds: float
    mib: float


FORMATS = [
    Format(
        "CSV",
        "time: created_at, key: order_id, work: took_ms",
        "order_id,created_at,city,amount,took_ms\n",
        "%Y-%m-%d %H:%M:%S",
        lambda at, ms, key, work: f'{key},{at}.{ms:03},"Hangzhou, Zhejiang",19.90,{work}\n',
    ),
    Format(
        "JSON lines",
        "time: at, key: order.id, work: took_ms",
        "",
        "%Y-%m-%dT%H:%M:%S",
        lambda at, ms, key, work: (
            f'{{"at":"{at}.{ms:03}Z","level":"info","order":{{"id":"{key}","amount":19.9}},"took_ms":{work}}}\n'
        ),
    ),
    Format(
        "access log",
        "key: 'POST /orders/{id}', work: request_time",
        "",
        "%d/%b/%Y:%H:%M:%S",
        lambda at, _, key, work: (
            f'192.0.2.7 - - [{at} +0000] "POST /orders/{key}?from=app HTTP/1.1" 200 512 "-" '
            f'"Mozilla/5.0 (X11; Linux x86_64)" request_time=0.{work:03}\n'
        ),
    ),
]


def write(folder: str, form: Format, rows: int) -> Path:
    """Writes a log whose rows are out of order within each second, and returns its scenario."""
    rng = random.Random(1)
    log = Path(folder, f"{rows}.log")
    with log.open("w") as file:
        file.write(form.header)
        for first in range(0, rows, ROWS_PER_SECOND):
            second = time.strftime(form.second, time.gmtime(START + first // ROWS_PER_SECOND))
            for row in range(first, min(rows, first + ROWS_PER_SECOND)):
                key = 10**11 + (row if row % 10 else rng.randrange(rows))
                file.write(form.line(second, int(rng.random() * 1_000), key, 1 + row % 97))
    scenario = log.with_suffix(".yaml")
    scenario.write_text(SCENARIO.format(file=log, columns=form.columns))
    return scenario


def plan(scenario: Path, rows: int) -> Cost:
    start = time.monotonic()
    with subprocess.Popen([sys.argv[1], "plan", str(scenario), "--lang", "en"], stdout=subprocess.PIPE, text=True) as child:
        said = "".join(child.stdout or [])
        _, status, usage = os.wait4(child.pid, 0)
    if status != 0 or f"rows: {rows} used" not in said:
        sys.exit(f"plan did not use {rows} rows:\n{said}")
    return Cost(time.monotonic() - start, usage.ru_maxrss / 1_024)


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):.1f} ({min(values):.1f}-{max(values):.1f})"


def main() -> None:
    rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 5
    large = int(sys.argv[3]) if len(sys.argv) > 3 else 10_000_000
    small = large // 10
    missed = []
    for form in FORMATS:
        costs: dict[int, list[Cost]] = {small: [], large: []}
        with tempfile.TemporaryDirectory() as folder:
            scenarios = {rows: write(folder, form, rows) for rows in costs}
            for number in range(rounds):
                for rows in (small, large) if number % 2 else (large, small):
                    costs[rows].append(plan(scenarios[rows], rows))
        seconds = [cost.seconds for cost in costs[large]]
        growth = [many.seconds / few.seconds for few, many in zip(costs[small], costs[large], strict=True)]
        mib = max(cost.mib for cost in costs[large])
        print(f"{form.name}, {large:,} rows: {spread(seconds)} s, {mib:.0f} MiB, {spread(growth)} times a tenth", flush=True)
        if statistics.median(seconds) > SECONDS_MAX or mib > MIB_MAX or statistics.median(growth) > GROWTH_MAX:
            missed.append(form.name)
    sys.exit(f"above {SECONDS_MAX} s, {MIB_MAX} MiB or {GROWTH_MAX} times: {', '.join(missed)}" if missed else 0)


if __name__ == "__main__":
    main()
