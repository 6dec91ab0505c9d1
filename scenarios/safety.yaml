# Is the lock broken, or is it misused?
# Runs three native Redis locks at 1 ms of added latency. Work within the lease must show no violations, and work that
# outlives it must violate mutual exclusion. Both are gated, so a missed violation also fails the run.
# Takes under two minutes: lockbench run scenarios/safety.yaml
name: safety
seed: 42
strategies: [redis-set-nx, redis-owner-check, redis-lua]
workloads:
  - lock-only: { keys: 2, hold: 5ms, lease: 2s }                 # within the lease: must pass
  - seckill: { items: 1, stock: 10, work: 60ms, lease: 40ms }    # outlives the lease: must show violations
load:
  - closed
guards: [none, cas]
clients: { instances: 2, workers: 4 }
lock: { acquire-timeout: 500ms, allow-short-lease: true }
network: { rtt: 1ms }
warmup: 500ms
measure: 2s
trials: 3
gates:
  - violations == 0 where workload == lock-only
  - mutual-exclusion >= 1 where workload == seckill and guard == none
  - damage == 0 where guard == cas
