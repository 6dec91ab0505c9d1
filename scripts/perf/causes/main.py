"""Does lockbench name the bottleneck that was planted, and does its advice hold?

Draws one case for each seed, runs it with --advise, and compares `limited_by` with its causes. A run without the causes
must prove them; otherwise the case is invalid, and the next seed replaces it. Each remedy that the report recommends
then runs on its own, with other arrivals. Exits with 1 if fewer than 32 in 40 labels are right, more than one in 40 is
wrong, or a remedy does not help again.
Needs Python 3.15 with venv, cc, Redis, ZooKeeper, PostgreSQL and MySQL.
"""

import argparse
import json
import shutil
import signal
import sys
import tempfile
import textwrap
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path

import plants
import scoring
from plants import Drawn
from scoring import Grade
from testbed import RunFailed, Testbed, busy_loops

WIDTH = 120
# Added to a seed for the arrivals of the separate runs.
OTHER_ARRIVALS = 1_000_000


@dataclass
class Outcome:
    grade: Grade
    lines: list[str]
    helped_again: list[bool] = field(default_factory=list)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("lockbench", type=Path, metavar="LOCKBENCH", help="the binary to test")
    parser.add_argument("--first-seed", type=int, default=1, metavar="N", help="seeds below 1000 were used for tuning")
    parser.add_argument("--cases", type=int, default=40, metavar="N", help="the number of valid cases")
    parser.add_argument("--seeds", type=int, nargs="+", metavar="N", help="run only these seeds")
    parser.add_argument("--busy", type=int, default=0, metavar="N", help="run beside N busy loops")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the run of each case as DIR/SEED")
    parser.add_argument("--no-proof", action="store_true", help="skip the runs without the causes")
    parser.add_argument("--no-advice", action="store_true", help="score only the labels")
    return parser.parse_args()


def measure(testbed: Testbed, drawn: Drawn, arguments: argparse.Namespace) -> Outcome:
    case = drawn.planted
    run = testbed.run(case, case.scenario(), [] if arguments.no_advice else ["--advise"])
    if arguments.keep:
        shutil.copytree(run, arguments.keep / str(drawn.seed), dirs_exist_ok=True)

    planted = scoring.read(run)
    labels = [plant.label for plant in drawn.plants]
    lines = [f"expected {' or '.join(labels)}, named {planted.limited_by}", scoring.conclusion(testbed.lockbench, run)]
    outcome = Outcome(scoring.grade(labels, planted.limited_by), lines)

    if not arguments.no_proof:
        removed = scoring.read(testbed.run(drawn.removed, drawn.removed.scenario()))
        lines.append(f"{planted} with the causes, and {removed} without")
        if not removed.is_better(planted, scoring.PROOF_FACTOR):
            return Outcome("invalid", lines)

    if planted.recommended:
        scenario = case.scenario() | {"seed": drawn.seed + OTHER_ARRIVALS}
        before = scoring.read(testbed.run(case, scenario))
        for changes in planted.recommended:
            after = scoring.read(testbed.run(case, scenario, changes=changes))
            helped = after.is_better(before, scoring.HELP_FACTOR)
            settings = json.dumps([change["settings"] for change in changes])
            lines.append(f"{settings} again: {before} to {after}" + ("" if helped else ": DID NOT HELP"))
            outcome.helped_again.append(helped)
    return outcome


def score(testbed: Testbed, arguments: argparse.Namespace) -> list[Outcome]:
    outcomes: list[Outcome] = []
    for seed in arguments.seeds or count(arguments.first_seed):
        drawn = plants.draw(seed)
        try:
            outcome = measure(testbed, drawn, arguments)
        except RunFailed as error:
            sys.exit(f"seed {seed}, {drawn}: {error}")

        print(f"{seed:>5} {outcome.grade:<8} {drawn}")
        for line in outcome.lines:
            print(textwrap.fill(line, WIDTH, initial_indent=" " * 6, subsequent_indent=" " * 8), flush=True)

        outcomes.append(outcome)
        if not arguments.seeds and sum(it.grade != "invalid" for it in outcomes) == arguments.cases:
            break
    return outcomes


def main() -> int:
    arguments = parse_arguments()
    lockbench = shutil.which(arguments.lockbench)
    if lockbench is None:
        sys.exit(f"{arguments.lockbench} is not a program: give the path of a lockbench binary")

    # An exception stops the servers and busy loops, which the default action of the signal would leave running.
    signal.signal(signal.SIGTERM, lambda number, _frame: sys.exit(128 + number))

    with tempfile.TemporaryDirectory(prefix="causes-") as folder, busy_loops(arguments.busy):
        outcomes = score(Testbed(Path(lockbench).resolve(), Path(folder)), arguments)

    grades = [outcome.grade for outcome in outcomes]
    helped_again = [helped for outcome in outcomes for helped in outcome.helped_again]
    passed = scoring.passes(grades) and all(helped_again)
    print(
        f"\n{'passed' if passed else 'FAILED'}: {grades.count('right')} right, {grades.count('unknown')} unknown, "
        f"{grades.count('wrong')} wrong, {grades.count('invalid')} invalid; "
        f"{sum(helped_again)} of {len(helped_again)} recommended remedies helped again"
    )
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
