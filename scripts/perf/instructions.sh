#!/usr/bin/env bash
# Instructions per operation of an agent, counted by callgrind, which a noisy machine does not disturb: `redis-lua` with 16
# workers on one connection. Prints the total and the costliest functions. Needs valgrind.
# shellcheck source=scripts/perf/lib.sh
. "$(dirname "$0")/lib.sh"
build --bin lockbench
start_server
write_scenario "$work/shared.yaml" <<YAML
strategies: [redis-lua: { connections: { shared: 1 } }]
workloads: [lock-only: { pick: own, hold: 0ms }]
clients: { agents: 1, instances: 1, workers: 16 }
warmup: 0s
measure: 10s
backends: { redis: "redis://127.0.0.1:$port" }
YAML
valgrind --quiet --log-file="$work/valgrind.log" --tool=callgrind --trace-children=yes --trace-children-skip='*redis-server' \
  --callgrind-out-file="$work/counts.%p" "$lockbench" run "$work/shared.yaml" --out "$work/runs" --quiet >/dev/null 2>&1
run_json=$work/runs/latest/run.json
callgrind_annotate --threshold=50 "$(grep --files-with-matches '^cmd:.* agent' "$work"/counts.*)" |
  awk -v operations="$(figure 'cell["outcomes"]["granted"]')" '/%\)/ { gsub(",", "", $1); $1 = int($1 / operations); print }'
