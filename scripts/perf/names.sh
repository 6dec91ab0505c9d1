#!/usr/bin/env bash
# A million lock names: time to plan (at most 2,000 ms), and memory of all agents (at most 300 MiB, anonymous, without the
# mapped history). Nothing may be kept per name, neither here nor, after the run, on the server.
. "$(dirname "$0")/lib.sh"
build --bin lockbench
start_server

# row PICK: one run, one line.
row() {
  write_scenario "$work/names.yaml" <<YAML
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 1000000, pick: $1 }
load: [closed]
clients: { agents: 4, instances: 8, workers: 16 }
warmup: 1s
measure: 5s
backends:
  redis: "redis://127.0.0.1:$port"
YAML
  planned=$(milliseconds "$lockbench" plan "$work/names.yaml")
  measure_watched "$work/names.yaml"
  echo "$1|$planned ms|$((peak / 1024)) MiB|$(figure 'round(cell["throughput"]["median"])')|$(figure 'cell["verdict"]')|$(redis-cli -p "$port" dbsize)"
}

{
  echo "pick|plan|agent memory|acquisitions/s|verdict|keys left on the server"
  row uniform
  row zipf
} | table
