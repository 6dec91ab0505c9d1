"""Reads a run, and decides whether its label is right, its cause is proven and its advice holds."""

import json
import re
import subprocess
from dataclasses import dataclass
from itertools import takewhile
from pathlib import Path
from typing import Any, Literal

from testbed import RunFailed

Grade = Literal["right", "unknown", "wrong", "invalid"]

MARKDOWN_ESCAPE = re.compile(r"\\(.)")
RIGHT_SHARE_MIN = 32 / 40
WRONG_SHARE_MAX = 1 / 40
# A cause is proven if the run without it is this many times better, and a remedy if the run with it is.
PROOF_FACTOR = 1.5
HELP_FACTOR = 1.1


@dataclass(frozen=True)
class Reading:
    """The label of a run, and the metric that its cause holds down."""

    limited_by: str | None
    served: float
    attainment: float | None
    """The share of the requests that met the SLO, if there is one."""
    recommended: list[list[dict[str, Any]]]
    """The changes of each remedy that helped."""

    def is_better(self, other: Reading, factor: float) -> bool:
        if self.attainment is None or other.attainment is None:
            return self.served >= factor * other.served
        return other.attainment < 1 and factor * (1 - self.attainment) <= 1 - other.attainment

    def __str__(self) -> str:
        return f"{self.served:.0f}/s" if self.attainment is None else f"{self.attainment:.0%}"


def read(run: Path) -> Reading:
    result = json.loads((run / "run.json").read_text())
    cell = result["cells"][0]
    [served] = cell["per_trial"].get("served") or [None]
    if served is None:
        raise RunFailed(f"the trial has no result: {cell['reason'] or result['warnings']}")

    [attainment] = cell["per_trial"].get("slo-attainment") or [None]
    remedies = [remedy for experiment in result.get("advice", []) for remedy in experiment["remedies"]]
    recommended = [remedy["changes"] for remedy in remedies if remedy["effect"] == "helped"]
    return Reading(cell.get("limited_by"), served, attainment, recommended)


def conclusion(lockbench: Path, run: Path) -> str:
    """The answer of the report, and its findings."""
    command = [str(lockbench), "report", str(run), "--format", "markdown", "--lang", "en"]
    report = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    opening = takewhile(lambda line: not line.startswith(("- Gate", "- warning", "Assumed", "## ")), report.splitlines())
    sentences = [line.removeprefix("- ") for line in opening if line and not line.startswith(("#", "|"))]
    return MARKDOWN_ESCAPE.sub(r"\1", " ".join(sentences))


def grade(expected: list[str], named: str | None) -> Grade:
    if named in expected:
        return "right"
    return "unknown" if named == "unknown" else "wrong"


def passes(grades: list[Grade]) -> bool:
    """Whether enough of the valid cases are right, and few enough wrong."""
    valid = len(grades) - grades.count("invalid")
    return 0 < grades.count("right") >= RIGHT_SHARE_MIN * valid and grades.count("wrong") <= WRONG_SHARE_MAX * valid
