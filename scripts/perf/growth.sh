#!/usr/bin/env bash
# How the cost of a run grows with ten times the workers, the keys and the time, at a constant load so that the operations
# stay comparable. Linear means: what is counted per operation stays as it is, and ten times the time has ten times the
# operations. RATE and SECONDS_EACH may be given.
. "$(dirname "$0")/lib.sh"
build --bin lockbench
start_server
rate=${RATE:-1000}
seconds=${SECONDS_EACH:-3}

# row NAME WORKERS KEYS SECONDS: one run, one line.
row() {
  write_scenario "$work/growth.yaml" <<YAML
strategies: [redis-lua]
workloads:
  - lock-only: { keys: $3 }
load:
  - constant: { rate: $rate/s, arrivals: poisson }
clients: { agents: 2, instances: 2, workers: $2 }
warmup: 1s
measure: $4s
backends:
  redis: "redis://127.0.0.1:$port"
YAML
  measure_watched "$work/growth.yaml"
  bytes=$(find "$work/runs/latest/" -name '*.lbh' -printf '%s\n' | awk '{ sum += $1 } END { print sum + 0 }')
  judged=$(milliseconds "$lockbench" judge "$work/runs/latest")
  # The warm-up is recorded and judged like the window.
  operations=$((rate * ($4 + 1)))
  echo "$1|$((2 * $2))|$3|$operations|$(figure 'round(cell["cost"]["agent_cpu_us_per_grant"], 1)') us|$((peak / 1024)) MiB|$((bytes / operations))|$judged ms|$(awk "BEGIN { printf \"%.1f\", 1000 * $judged / $operations }") us"
}

{
  echo "case|workers|keys|operations|agents' CPU/grant|agents' memory|history bytes/operation|judging|per operation"
  row "base" 8 100 "$seconds"
  row "10x workers" 80 100 "$seconds"
  row "100x workers" 800 100 "$seconds"
  row "10x keys" 8 1000 "$seconds"
  row "10000x keys" 8 1000000 "$seconds"
  row "10x time" 8 100 "$((10 * seconds))"
} | table
