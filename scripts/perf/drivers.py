"""Compares Redisson through its driver with a loop in the same JVM: drivers.py LOCKBENCH. About four minutes on an idle machine."""

import json
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

ROUNDS = 7
WORKERS = 8
# Keys, and the hold in milliseconds.
CASES = {"own-keys-2ms": (WORKERS, 2), "one-key-2ms": (1, 2), "own-keys-no-hold": (WORKERS, 0), "one-key-no-hold": (1, 0)}


def build(project: Path) -> list[str]:
    """Returns the command of a driver that runs its own loop after each trial."""
    shutil.copytree(Path(__file__).parents[2] / "drivers/java", project)
    subprocess.run(["mvn", "--quiet", "--batch-mode", "-Predisson,redisson-peer", "compile"], cwd=project, check=True)
    path = f"{project}/target/classes:{(project / 'target/classpath').read_text()}"
    return ["java", "-Xmx1g", "-cp", path, "lockbench.Benchmark"]


def scenario(command: list[str]) -> dict[str, Any]:
    variants = {
        name: {
            "strategies": [{"external": {"command": command, "options": {"kind": "lock", "name": name, "keys": keys, "hold": hold}}}],
            "workloads": [{"lock-only": {"hold": f"{hold}ms", **({"keys": 1} if keys == 1 else {"pick": "own"})}}],
        }
        for name, (keys, hold) in CASES.items()
    }
    return {
        "name": "driver overhead",
        **next(iter(variants.values())),
        "variants": variants,
        "clients": {"agents": 1, "instances": 1, "workers": WORKERS},
        "lock": {"lease": "10s", "acquire-timeout": "2s"},
        "warmup": "500ms",
        "measure": "2s",
        "trials": ROUNDS,
        "controls": False,
        "gates": [],
    }


def main(folder: Path) -> None:
    (folder / "s.yaml").write_text(json.dumps(scenario(build(folder / "java"))))
    command = [sys.argv[1], "run", f"{folder}/s.yaml", "--allow-exec", "--quiet", "--out", str(folder)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    run = (folder / "latest").resolve()
    log = next(run.rglob("driver-1.log")).read_text()
    for name in CASES:
        loops = [float(rate) for rate in re.findall(rf"in-jvm {name} (\S+)", log)][-ROUNDS:]
        trials = [json.loads(path.read_text())["figures"]["throughput"] for path in sorted(run.glob(f"cells/*.{name}/*/result.json"))]
        ratios = [trial / loop for trial, loop in zip(trials, loops, strict=True)]
        print(f"{name}: {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f}) of {statistics.median(loops):.0f}/s")


with tempfile.TemporaryDirectory() as temporary:
    main(Path(temporary))
