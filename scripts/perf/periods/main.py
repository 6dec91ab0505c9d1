"""Do short trials give the results of real periods? Exits with 1 if one is wrong. Needs Redis and ZooKeeper.

verdict:  the SLO's verdict of `lockbench run`, against a simulation
capacity: the answer of `lockbench capacity`, which must be within 15% of the simulated one
real:     the SLO's verdict, against a run over five real periods

A case is close, and not scored, if the share of late requests in its reference is within a fifth of the limit.
"""

import argparse
import json
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import Any

from cases import ALLOWED, Case, draw, draw_search
from simulation import Simulation, capacity

CLOSE = 0.2
CAPACITY_TOLERANCE = 0.15
REAL_PERIODS = 5
REAL_PERIOD_MAX_S = 30


def measure(program: Path, verb: str, scenario: dict[str, Any]) -> Any:
    """The `run.json` of `scenario`."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "scenario.yaml").write_text(json.dumps(scenario))
        command = [str(program.resolve()), verb, "scenario.yaml"]
        ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        if ended.returncode not in (0, 1):
            sys.exit(ended.stderr)
        return json.loads(Path(folder, "runs/latest/run.json").read_text())


def grade(outcome: str, reference: float) -> str:
    if abs(reference / ALLOWED - 1) <= CLOSE:
        return "close"
    if outcome == "no-data":
        return "unknown"
    return "right" if (outcome == "fail") == (reference > ALLOWED) else "wrong"


def compare(program: Path, case: Case, seed: int, reference: float) -> str:
    """Grades the short trials of `case` against the share of late requests in its `reference`."""
    run = measure(program, "run", case.scenario(seed))
    trials = " ".join(f"{1 - share:.2%}" for share in run["cells"][0]["per_trial"]["slo-attainment"])
    result = grade(run["gates"][0]["outcome"], reference)
    print(f"{seed}: {result}; late: {reference:.2%} in the reference, {trials} in the trials\n  {case}", flush=True)
    return result


def verdict(program: Path, seed: int) -> str:
    case = draw(seed)
    return compare(program, case, seed, Simulation(case).late_share())


def real(program: Path, seed: int) -> str:
    case = draw(seed)
    case = replace(case, period_s=min(case.period_s, REAL_PERIOD_MAX_S))
    whole = case.scenario(seed) | {"measure": f"{REAL_PERIODS * case.period_s}s", "trials": 1}
    in_time = measure(program, "run", whole)["cells"][0]["per_trial"]["slo-attainment"][0]
    return compare(program, case, seed, 1 - in_time)


def search(program: Path, seed: int) -> str:
    case = draw_search(seed)
    simulated = capacity(case)
    found = measure(program, "capacity", case.scenario(seed) | {"gates": []})["capacity"][0]["rate"]
    result = "right" if abs(found / simulated - 1) <= CAPACITY_TOLERANCE else "wrong"
    print(f"{seed}: {result}; {simulated:.1f}/s simulated, {found}/s found\n  {case}", flush=True)
    return result


def main() -> int:
    checks = {"verdict": verdict, "capacity": search, "real": real}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("check", choices=checks)
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--lockbench", type=Path, default=Path("target/release/lockbench"))
    arguments = parser.parse_args()

    grades = Counter(checks[arguments.check](arguments.lockbench, seed) for seed in arguments.seeds)
    print(", ".join(f"{number} {name}" for name, number in grades.most_common()))
    return int(grades["wrong"] > 0)


if __name__ == "__main__":
    sys.exit(main())
