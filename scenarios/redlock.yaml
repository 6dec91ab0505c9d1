# What does RedLock cost, and what if one step is implemented incorrectly?
# Compares five independent servers with a single one, at 1 ms of added latency. lock-only measures the uncontended
# cost, so its verdict is unknown; seckill adds contention and work longer than the node timeout. Three locks have one
# defect each: sketch uses the node timeout as the TTL, plain-del deletes other clients' keys, and wall-clock uses the
# wall clock (which does not jump here). Violations are expected, so there are no gates.
# Takes about two minutes: lockbench run scenarios/redlock.yaml
name: redlock
seed: 42
strategies:
  - redis-lua
  - redlock
  - redlock: { fan-out: sequential }
  - redlock-sketch
  - redlock-plain-del
  - redlock-wall-clock
workloads:
  - lock-only: { pick: own, hold: 0ms }
  - seckill: { items: 1, stock: 10, work: 200ms }
load:
  - closed
network: { rtt: 1ms }
clients: { instances: 2, workers: 2 }
lock: { lease: 1s, acquire-timeout: 2s }
warmup: 500ms
measure: 4s
trials: 2
gates: []
