# How long should a lease be?
# Runs 20 ms of work under leases 1.5 to 10 times as long, with occasional 60 ms client pauses that model garbage
# collection. The lock fails when the pause and the work together outlive the lease. Violations are expected, so there
# are no gates.
# Takes about two minutes: lockbench run scenarios/lease.yaml
name: lease
seed: 42
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 1, hold: 20ms }
load:
  - closed: { think: 20ms }
faults:
  - pause-client: { at: 200ms, for: 60ms, every: 200ms, point: after-grant }
sweep: { lock.lease: [30ms, 40ms, 60ms, 80ms, 100ms, 200ms] }
clients: { agents: 2, instances: 2, workers: 4 }
lock: { acquire-timeout: 1s }
warmup: 200ms
measure: 5s
trials: 3
gates: []
