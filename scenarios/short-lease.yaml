# What happens when the work outlives the lease?
# Runs 30 ms of work under three native Redis locks with a 20 ms lease. All violate mutual exclusion, and a plain DEL
# (redis-set-nx) also removes another client's lock. A client that checks its deadline before writing causes no data
# anomalies. Violations are expected, so there are no gates.
# Takes about two minutes: lockbench run scenarios/short-lease.yaml
name: short lease
seed: 42
strategies: [redis-set-nx, redis-owner-check, redis-lua]
workloads:
  - seckill: { stock: 10, work: 30ms }
load:
  - closed
callers: [naive, deadline]
guards: [none, cas]
clients: { instances: 2, workers: 4 }
lock: { lease: 20ms, acquire-timeout: 500ms, allow-short-lease: true }
warmup: 500ms
measure: 2s
trials: 3
gates: []
