"""Correct and deliberately broken locks for the tests of `lockbench audit`.

main.py NAME      serves the named lock as a driver
main.py --list    prints each lock's name, correctness and `external` options as JSON
"""

import importlib
import json
import sys
from pathlib import Path


def main(arguments):
    sys.dont_write_bytecode = True
    sys.path.append(str(Path(__file__).resolve().parents[5] / "drivers" / "python"))
    from base import LOCKS
    from driver import serve

    subjects = ["plain", "renewing", "reentrant", "quorum", "shared", "lingering", "services", "hidden", "traits"]
    for subject in [*subjects, "shapes"]:
        # Loading asyncio for "shapes" takes most of the start, and an audit starts many drivers.
        if not LOCKS.keys() & arguments:
            importlib.import_module(subject)
    if arguments == ["--list"]:
        listed = [{"name": name, "correct": lock.correct, "options": lock.options} for name, lock in LOCKS.items()]
        print(json.dumps(listed, indent=2))
    elif arguments == ["asyncio"]:
        from adapters import serve_async

        serve_async("asyncio", "1", LOCKS["asyncio"].open)
    elif len(arguments) == 1 and arguments[0] in LOCKS:
        serve(arguments[0], "1", LOCKS[arguments[0]])
    else:
        sys.exit(f"usage: main.py --list | NAME\nnames: {', '.join(LOCKS)}")


main(sys.argv[1:])
