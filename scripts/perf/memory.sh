#!/usr/bin/env bash
# Memory of the agents with 5,000 workers on 50 connections, without the mapped history (anonymous memory only).
. "$(dirname "$0")/lib.sh"
build --bin lockbench
start_server
write_scenario "$work/memory.yaml" <<YAML
strategies:
  - redis-lua: { connections: { shared: 50 } }
workloads:
  - lock-only: { pick: own, hold: 1ms }
load: [closed]
clients: { agents: 1, instances: 1, workers: 5000 }
lock: { lease: 60s, patience: 10s }
warmup: 1s
measure: 5s
backends:
  redis: "redis://127.0.0.1:$port"
YAML
measure_watched "$work/memory.yaml"
echo "acquisitions per second: $(figure 'round(cell["throughput"]["median"])')"
echo "anonymous memory of all agents (at most 100 MiB): $((peak / 1024)) MiB"
