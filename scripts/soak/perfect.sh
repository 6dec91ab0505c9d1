#!/usr/bin/env bash
# scenarios/perfect.yaml with one seed after the other until each of its workloads has had OPERATIONS, a million if not given.
# Ends at the first violation, and names the folder of that run. LOCKBENCH names another binary than the release build.
set -euo pipefail
cd "$(dirname "$0")/../.."
lockbench=${LOCKBENCH:-${CARGO_TARGET_DIR:-target}/release/lockbench}
wanted=${1:-1000000}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# tally FILE...: per workload the operations, the deaths that struck somebody who held a lock, and the violations of these
# runs, as a table; succeeds when each workload has had enough.
tally() {
  python3 - "$wanted" "$@" <<'PYTHON'
import json
import sys

wanted, sums = int(sys.argv[1]), {}
for path in sys.argv[2:]:
    for cell in json.load(open(path))["cells"]:
        of = sums.setdefault(cell["workload"], [0, 0, 0, 0])
        # Whoever died keeps its lock for ever, as this one says: a leak that does not count.
        found = [cell["violations"][kind] for kind in cell["counted"] if cell["violations"][kind]]
        of[0] += sum(cell["outcomes"].values())
        of[1] += cell["outcomes"]["granted"]
        of[2] += (cell["injections"] or {}).get("proved", 0)
        of[3] += sum(finding["count"] for finding in found)
print("soak: workload        operations    granted  killed  violations")
for name, (operations, granted, killed, violations) in sums.items():
    print(f"soak: {name:14} {operations:11,} {granted:10,} {killed:7} {violations:11}")
sys.exit(0 if min(of[0] for of in sums.values()) >= wanted else 1)
PYTHON
}

mkdir -p runs
seed=0
runs=()
until [ "${#runs[@]}" -gt 0 ] && tally "${runs[@]}" >"$work/table"; do
  seed=$((seed + 1))
  { echo "seed: $seed"; grep -v '^seed:' scenarios/perfect.yaml; } >"$work/perfect.yaml"
  echo "soak: scenarios/perfect.yaml with seed $seed"
  "$lockbench" run "$work/perfect.yaml" --out runs --quiet >"$work/matrix" || {
    status=$?
    cat "$work/matrix" >&2
    echo "soak: seed $seed ended with exit code $status; see runs/latest" >&2
    exit "$status"
  }
  cp runs/latest/run.json "$work/$seed.json"
  runs+=("$work/$seed.json")
  # A clean run needs no histories.
  rm -rf "$(readlink -f runs/latest)"
done
cat "$work/table"
