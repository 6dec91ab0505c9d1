#!/usr/bin/env bash
# Sales per second over 1, 4, 16 and 64 items against what their keys can carry: as many serial queues as there are
# keys, each with 1 / (hold + hand-over) sales per second. Where the keys are saturated (a second of the busiest one has
# hardly any time in which nobody wanted it), what is reached must be within 10 % of that.
. "$(dirname "$0")/lib.sh"
build --bin lockbench
# A stock that never ends, because a buyer who comes when it has ended holds the lock for a moment and buys nothing.
sed -e 's/stock: [0-9]*/stock: 1000000/' "$root/scenarios/keys.yaml" >"$work/keys.yaml"
measure "$work/keys.yaml"
python3 - "$run_json" <<'PYTHON' | table
import json
import sys

print("items|acquisitions/s|per-key limit|keys x limit|reached|busiest key idle")
for cell in json.load(open(sys.argv[1]))["cells"]:
    keys = cell["options"]["workload"]["items"]
    grants, ceiling = cell["throughput"]["median"], cell["ceiling"]["per_second"]
    idle = cell["time_split"]["idle"]
    print(f"{keys}|{grants:.1f}|{ceiling:.1f}/s|{keys * ceiling:.1f}/s|{grants / (keys * ceiling):.1%}|{idle:.1%}")
PYTHON
