"""Correct locks on one Redis, and their mechanical mutants.

main.py NAME       serves the named lock as a driver
main.py --list     prints each lock's name, label, half, `external` options and witness as JSON
main.py --label    regenerates labels.json
"""

import hashlib
import json
import sys
from functools import partial
from pathlib import Path

sys.dont_write_bytecode = True

from bases import BASES, Lock
from operators import family
from search import Search

LABELS = Path(__file__).resolve().with_name("labels.json")
ROOT = LABELS.parents[2]


def write_labels() -> None:
    lines = []
    for base in BASES:
        for name, lock in family(base).items():
            finding = Search(lock).label()
            is_correct = finding is not None and finding.label == "correct"
            if name == base and not is_correct:
                sys.exit(f"the base {base} is not correct: {finding}")
            if finding and (name == base or not is_correct):
                lines.append(json.dumps({"name": name, "label": finding.label, "witness": finding.text or None}))
    LABELS.write_text("[\n" + ",\n".join(lines) + "\n]\n")


def options(lock: Lock) -> dict[str, object]:
    return {
        **({"kind": lock.kind} if lock.kind != "lock" else {}),
        **({"renews": True} if "renew" in lock.operations else {}),
        **({"tokens": True, "objects": ["KEY", "KEY:token"]} if lock.tokens else {}),
    }


def listing() -> list[dict[str, object]]:
    locks = json.loads(LABELS.read_text())
    mutants = [it for it in locks if it["name"] not in BASES]
    mutants.sort(key=lambda it: (it["label"], hashlib.sha256(it["name"].encode()).digest()))
    halves = {it["name"]: ["tuning", "scoring"][index % 2] for index, it in enumerate(mutants)}
    return [{**it, "half": halves.get(it["name"]), "options": options(BASES[it["name"].split(".")[0]])} for it in locks]


def main(arguments: list[str]) -> None:
    name = arguments[0] if len(arguments) == 1 else ""
    base = name.split(".")[0]
    if name == "--label":
        write_labels()
    elif name == "--list":
        print(json.dumps(listing(), indent=2))
    elif base in BASES and (lock := family(base).get(name)):
        sys.path += [str(ROOT / "drivers/python"), str(ROOT / "bench-runner/tests/runs/audit/locks")]
        from client import Client
        from driver import serve

        serve(name, "1", partial(Client, lock))
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
