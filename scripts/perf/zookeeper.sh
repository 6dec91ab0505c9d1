#!/usr/bin/env bash
# The cost of an acquisition on a warm ZooKeeper ensemble of 1, 3 and 5 servers, beside Redis in the same run; and the watches left after
# 100,000 contended cycles. Arguments select parts: `zookeeper.sh 1 5`, `zookeeper.sh watches`.
. "$(dirname "$0")/lib.sh"
[ $# -gt 0 ] || set -- 1 3 5 watches
for part in "$@"; do
  if [ "$part" = watches ]; then
    build --example zookeeper_watches
    "$examples/zookeeper_watches"
    continue
  fi
  build --bin lockbench
  cat >"$work/scenario.yaml" <<YAML
name: zookeeper-$part
strategies: [redis-lua, redlock, zookeeper-mutex]
workloads: [lock-only: { pick: own, hold: 0ms }]
clients: { agents: 2, instances: 4, workers: 8 }
lock: { lease: 10s, patience: 5s }
backends: { zookeeper: { managed: { nodes: $part } } }
server-warmup: 3m
warmup: 300ms
measure: 1s
controls: false
YAML
  measure "$work/scenario.yaml"
  python3 - "$run_json" "$part" <<'PYTHON' | table
import json
import sys

print(f"ensemble of {sys.argv[2]}|acquisitions/s|server CPU (us)|client CPU (us)|syncs")
for cell in json.load(open(sys.argv[1]))["cells"]:
    costs = (cell["cost"][f"{name}_per_grant"] for name in ("server_cpu_us", "agent_cpu_us", "syncs"))
    print(cell["strategy"], round(cell["throughput"]["median"]), *("-" if cost is None else f"{cost:.1f}" for cost in costs), sep="|")
PYTHON
done
