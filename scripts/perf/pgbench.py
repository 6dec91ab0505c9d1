"""Compares the atomic update of `seckill` with pgbench, on one hot row: pgbench.py LOCKBENCH [ROUNDS].

Both send the same statements over 16 connections from two threads, to one private PostgreSQL. Needs an idle machine.
"""

import json
import os
import re
import socket
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

SECONDS = 4
STOCK = 1_000_000_000
NOW = "(extract(epoch FROM statement_timestamp()) * 1000000)::bigint"
TABLES = f"""
DROP TABLE IF EXISTS stock, orders;
CREATE TABLE stock (item INT, round INT, stock BIGINT NOT NULL, version BIGINT NOT NULL DEFAULT 0,
  token BIGINT NOT NULL DEFAULT 0, opened BIGINT NOT NULL, PRIMARY KEY (item, round));
CREATE TABLE orders (id BIGSERIAL PRIMARY KEY, item INT NOT NULL, round INT NOT NULL, number BIGINT NOT NULL,
  submission BIGINT NOT NULL, op BIGINT NOT NULL, placed BIGINT NOT NULL, UNIQUE (item, round, number, submission));
INSERT INTO stock (item, round, stock, opened) VALUES (0, 1, {STOCK}, 0);
"""
PURCHASE = f"""\\set number random(1, 1000000000000000)
SELECT round, stock FROM stock WHERE item = 0 ORDER BY round DESC LIMIT 1;
BEGIN;
UPDATE stock SET stock = stock - 1 WHERE item = 0 AND round = 1 AND stock > 0;
INSERT INTO orders (item, round, number, submission, op, placed) VALUES (0, 1, :number, 0, :number, {NOW});
COMMIT;
"""
SCENARIO = """name: pgbench
strategies: [no-lock]
guards: [atomic]
workloads: [seckill: {{ store: postgres, stock: {stock}, work: 0ms }}]
clients: {{ agents: 1, instances: 2, workers: 8 }}
warmup: 0s
measure: {seconds}s
trials: 1
controls: false
gates: []
backends: {{ postgres: "{url}" }}
"""


def run(*command: str | Path, user: str | None = None) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, user=user, cwd="/").stdout


def pgbench(programs: Path, folder: Path, url: str) -> float:
    run(programs / "psql", "--quiet", "--command", f"SET client_min_messages = error; {TABLES}", url)
    (folder / "purchase.sql").write_text(PURCHASE)
    options = ["--no-vacuum", "--client=16", "--jobs=2", f"--time={SECONDS}", f"--file={folder}/purchase.sql"]
    return float(re.findall(r"tps = ([\d.]+)", run(programs / "pgbench", *options, url))[-1])


def lockbench(program: Path, folder: Path, url: str) -> float:
    (folder / "s.yaml").write_text(SCENARIO.format(stock=STOCK, seconds=SECONDS, url=url))
    run(program, "run", folder / "s.yaml", "--quiet", "--out", folder / "runs")
    return float(json.loads((folder / "runs/latest/run.json").read_text())["cells"][0]["sale"]["orders_per_second"])


def main() -> None:
    program, rounds = Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) > 2 else 7
    programs = Path(run("pg_config", "--bindir").strip())
    # PostgreSQL refuses to run as root.
    user = "postgres" if os.geteuid() == 0 else None
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    url = f"postgres://lockbench@127.0.0.1:{port}/postgres?sslmode=disable"
    with tempfile.TemporaryDirectory() as name:
        folder, data = Path(name), f"--pgdata={name}/data"
        if user:
            run("chown", user, folder)
        run(programs / "initdb", data, "--username=lockbench", "--auth=trust", "--no-sync", user=user)
        options = f"--options=-p {port} -c listen_addresses=127.0.0.1 -c unix_socket_directories="
        run(programs / "pg_ctl", "start", data, options, f"--log={name}/log", user=user)
        try:
            pairs = [(lockbench(program, folder, url), pgbench(programs, folder, url)) for _ in range(rounds)]
        finally:
            run(programs / "pg_ctl", "stop", data, "--mode=immediate", user=user)
    for ours, theirs in pairs:
        print(f"lockbench {ours:.0f}/s, pgbench {theirs:.0f}/s")
    ratios = [ours / theirs for ours, theirs in pairs]
    print(f"ratio: median {statistics.median(ratios):.2f}, range {min(ratios):.2f} to {max(ratios):.2f}")


main()
