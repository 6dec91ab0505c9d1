#!/usr/bin/env bash
# How long `compare` and `gate` take for runs of 100 cells with 10 trials (at most 1,000 ms each). A small run is measured,
# and its cell is put into the saved result a hundred times over, each time with figures of its own.
. "$(dirname "$0")/lib.sh"
build --bin lockbench

write_scenario "$work/small.yaml" <<YAML
strategies: [redis-lua]
workloads: [ lock-only: { keys: 4, pick: uniform, hold: 1ms } ]
clients: { instances: 1, workers: 4 }
warmup: 0ms
measure: 300ms
trials: 10
gates:
  - violations == 0
  - { versus: { baseline: $work/base }, throughput: -5%, response.p50: +10%, response.p99: +10% }
YAML
mkdir "$work/base"
echo '{}' >"$work/base/plan.json"
sed 's/^gates:/gates: []/; /^  - /d' "$work/small.yaml" >"$work/plain.yaml"
measure "$work/plain.yaml"
mv "$(readlink -f "$work/runs/latest")"/{plan,run}.json "$work/base"
measure "$work/small.yaml"
mkdir "$work/candidate"
mv "$(readlink -f "$work/runs/latest")"/{plan,run}.json "$work/candidate"

python3 - "$work/base/run.json" "$work/candidate/run.json" <<'PYTHON'
import copy, json, random, sys
dice = random.Random(1)
for path in sys.argv[1:]:
    run = json.load(open(path))
    cells = []
    for number in range(100):
        cell = copy.deepcopy(run["cells"][0])
        cell["id"] += f".swept-{number}"
        cell["swept"] = f"swept-{number}"
        for figure, values in cell["per_trial"].items():
            cell["per_trial"][figure] = [value and value * dice.uniform(0.8, 1.2) for value in values]
        cells.append(cell)
    run["cells"] = cells
    json.dump(run, open(path, "w"))
PYTHON

# timed WHAT COMMAND...: one line; the command may find a difference.
timed() {
  local what=$1
  shift
  echo "$what|$(for _ in $(seq 5); do milliseconds quietly "$@"; done | median_and_range)"
}
quietly() { "$@" || [ $? -eq 1 ]; }

{
  echo "100 cells, 10 trials|ms"
  timed compare "$lockbench" compare "$work/base" "$work/candidate"
  timed gate "$lockbench" gate "$work/candidate"
} | table
