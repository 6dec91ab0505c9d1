"""Does lockbench name the bottleneck that was planted?

Runs each plant of plants.toml and compares `limited_by` with its cause. It then proves that cause by a second run
without it. Exits with 1 if a label is wrong, more than one in twelve is unknown, or a proof fails.
Needs Python 3.11 with venv, cc, Maven, Redis, ZooKeeper, PostgreSQL and MySQL.
"""

import argparse
import shutil
import signal
import sys
import tempfile
import textwrap
import time
from dataclasses import dataclass
from pathlib import Path

import plants
import scoring
from plants import Plant
from scoring import Grade, Proof
from testbed import RunFailed, Testbed, busy_loops

ROW = "{:<28} {:<15} {:<15} {:<8} {:>7}  {}"
WIDTH = 120


@dataclass(frozen=True)
class Outcome:
    grade: Grade
    named: str | None
    seconds: float
    proof: Proof | None
    explanation: str


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("lockbench", type=Path, metavar="LOCKBENCH", help="the binary to test")
    parser.add_argument("--only", nargs="+", metavar="NAME", help="run only these plants")
    parser.add_argument(
        "--busy", type=int, default=0, metavar="N", help="run beside N busy loops; then only a wrong label fails"
    )
    parser.add_argument("--keep", type=Path, metavar="DIR", help="keep the run of each plant as DIR/NAME")
    parser.add_argument("--no-proof", action="store_true", help="skip the runs without the cause")
    parser.add_argument("--no-search", action="store_true", help="skip the capacity searches, which take minutes")
    return parser.parse_args()


def choose(arguments: argparse.Namespace) -> list[Plant]:
    chosen = plants.load()
    if arguments.only:
        names = [plant.name for plant in chosen]
        if unknown := [name for name in arguments.only if name not in names]:
            sys.exit(f"--only: no plant is named {', '.join(unknown)}: choose from {', '.join(names)}")
        chosen = [plant for plant in chosen if plant.name in arguments.only]

    if arguments.no_search:
        chosen = [plant for plant in chosen if not plant.is_search]
    if not chosen:
        sys.exit("--only names only searches: remove --no-search")

    for plant in chosen:
        if arguments.keep and (arguments.keep / plant.name).exists():
            sys.exit(f"--keep: {arguments.keep / plant.name} exists: remove it, or choose another directory")
    return chosen


def measure(testbed: Testbed, plant: Plant, arguments: argparse.Namespace) -> Outcome:
    start = time.monotonic()
    try:
        run = testbed.run(plant.planted, plant.is_search)
        seconds = time.monotonic() - start
        if arguments.keep:
            shutil.copytree(run, arguments.keep / plant.name)
        planted = scoring.read(run, plant.is_search)

        proof = None
        if not arguments.no_proof:
            proof = Proof(planted, scoring.read(testbed.run(plant.removed, plant.is_search), plant.is_search))
    except RunFailed as error:
        return Outcome("failed", None, time.monotonic() - start, None, str(error))

    grade = scoring.grade(plant.cause, planted.limited_by)
    return Outcome(grade, planted.limited_by, seconds, proof, scoring.conclusion(testbed.lockbench, run))


def show(plant: Plant, outcome: Outcome) -> None:
    duration = f"{outcome.seconds:.0f} s"
    print(ROW.format(plant.name, plant.cause, outcome.named or "-", outcome.grade, duration, outcome.proof or "-"))
    for line in outcome.explanation.splitlines():
        print(textwrap.fill(line, WIDTH, initial_indent="    ", subsequent_indent="    "))
    sys.stdout.flush()


def main() -> int:
    arguments = parse_arguments()
    chosen = choose(arguments)
    lockbench = shutil.which(arguments.lockbench)
    if lockbench is None:
        sys.exit(f"{arguments.lockbench} is not a program: give the path of a lockbench binary")

    # An exception stops the servers and busy loops, which the default action of the signal would leave running.
    signal.signal(signal.SIGTERM, lambda number, _frame: sys.exit(128 + number))

    outcomes = []
    print(ROW.format("plant", "expected", "named", "label", "took", "without the cause"))
    with tempfile.TemporaryDirectory(prefix="causes-") as folder, busy_loops(arguments.busy):
        testbed = Testbed(Path(lockbench).resolve(), Path(folder))
        for plant in chosen:
            outcome = measure(testbed, plant, arguments)
            show(plant, outcome)
            outcomes.append(outcome)

    grades = [outcome.grade for outcome in outcomes]
    proofs = [outcome.proof for outcome in outcomes if outcome.proof]
    passed = scoring.passes(grades, proofs, is_busy=arguments.busy > 0)
    print(
        f"\n{'passed' if passed else 'FAILED'}: {grades.count('right')} right, {grades.count('unknown')} unknown, "
        f"{grades.count('wrong')} wrong, {grades.count('failed')} not measured; "
        f"{sum(proof.holds() for proof in proofs)} of {len(proofs)} proofs hold"
    )
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
