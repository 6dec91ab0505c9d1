# Do the checkers report false positives?
# Runs every workload under a known-correct lock in the resource store, while two of three agents are killed in turn
# during their work. No violation is allowed. `make soak` repeats it with other seeds until each workload reaches a
# million operations.
# Takes under five minutes: lockbench run scenarios/perfect.yaml
name: perfect
seed: 42
strategies:
  - control-witness: { connections: { shared: 1 } }     # fewer packets, more operations
workloads:
  - lock-only: { keys: 256 }
  - seckill: { items: 256, stock: 50, work: 0ms }
  - rate-limit: { users: 256, limit: 2, window: 200ms, work: 0ms }
  - cache-rebuild: { keys: 256, expire-after: 10ms, rebuild: 0ms }
  - scheduled-job: { jobs: 256, every: 20ms, work: 0ms }
  - order-states: { orders: 256, work: 0ms }
  - serial-number: { series: 256, work: 0ms }
  - transfer: { accounts: 256, work: 0ms }
faults:
  - kill-client: { at: 3s, every: 4s }
clients: { agents: 3, instances: 3, workers: 16 }
lock: { acquire-timeout: 5ms }     # a crashed holder keeps its lock forever
warmup: 0ms
measure: 10s
trials: 3
gates:
  - violations == 0
