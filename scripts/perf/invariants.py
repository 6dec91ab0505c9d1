"""Times `http-invariant` on the example shop: invariants.py LOCKBENCH [ROUNDS]. Needs an idle machine.

It audits two correct requests, which plays every case, and then checks trials of two sizes in alternating rounds.
"""

import json
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

EXAMPLE = Path(__file__).resolve().parents[2] / "examples/shop/invariants"
RULES = {"done": {"$.code": 0}, "refused": {"$.code": 40900}, "busy": {"$.code": 42900}}
PAYMENT = {
    "each-item": "INSERT INTO payments (id) VALUES ({{item}})",
    "requests": {
        "pay": {"request": "POST /pay?id={{item}}", **RULES},
        "cancel": {"request": "POST /right/cancel?id={{item}}", **RULES},
    },
    "never": {"closed twice": "SELECT payment_id FROM effects GROUP BY payment_id HAVING COUNT(*) > 1"},
}
WALLET = {
    "each-item": "INSERT INTO wallets VALUES ({{item}}, 100)",
    "requests": {"withdraw": {"request": "POST /right/withdraw?id={{item}}", **RULES}},
    "never": {
        "overdrawn": "SELECT id FROM wallets WHERE balance < 0",
        "wrong": "SELECT id FROM wallets WHERE id = {{item}} AND balance <> 100 - 100 * {{withdraw.done}}",
    },
    "per-item": 2,
    "settle": "0s",
}


def execute(command: str, workload: object, settings: str, folder: Path) -> None:
    application = re.split("^workloads:", (EXAMPLE / "scenario.yaml").read_text(), flags=re.MULTILINE)[0]
    scenario = folder / "scenario.yaml"
    scenario.write_text(f"{application}workloads: [http-invariant: {json.dumps(workload)}]\n{settings}")
    program = Path(sys.argv[1]).resolve()
    arguments = [command, str(scenario), "--allow-exec", "--quiet", "--out", str(folder)]
    subprocess.run([program, *arguments], cwd=EXAMPLE, stdout=subprocess.DEVNULL, check=True)


def checking(items: int, folder: Path) -> float:
    """The seconds from the end of a load to its saved verdict, with the queries."""
    load = "load: [constant: { rate: 800/s, arrivals: poisson }]\ntrials: 1\nwarmup: 0s\nserver-warmup: 10s"
    execute("run", WALLET, f"{load}\nmeasure: {items // 400}s", folder)
    result = next((folder / "latest").rglob("result.json"))
    ended = json.loads(result.with_name("trial.json").read_text())["window_end"] / 1e9
    return float(result.stat().st_mtime - (time.time() - time.monotonic()) - ended)


def main(folder: Path) -> None:
    began = time.monotonic()
    execute("audit", PAYMENT, "lock: { lease: 10s }", folder)
    print(f"audit of two requests: {time.monotonic() - began:.0f} s")
    for _ in range(int(sys.argv[2]) if sys.argv[2:] else 3):
        small, large = checking(2_000, folder), checking(20_000, folder)
        print(f"2,000 items: {small:.2f} s, 20,000 items: {large:.2f} s, ratio {large / small:.1f}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(Path(temporary))
