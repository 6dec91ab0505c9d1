# How do locks affect other clients of the same Redis?
# Redis runs one command or script at a time. A probe measures plain GET latency, first alone and then under lock load.
# Compare a release by one command (redis-set-nx) with a release by script (redis-lua).
# Takes about 15 seconds: lockbench run scenarios/neighbour.yaml
name: neighbour
seed: 42
strategies: [redis-set-nx, redis-lua]
workloads:
  - lock-only: { keys: 64, hold: 1ms }
load:
  - closed
clients: { instances: 2, workers: 16 }
neighbour: { rate: 200/s, quiet: 500ms }
warmup: 500ms
measure: 2s
trials: 3
