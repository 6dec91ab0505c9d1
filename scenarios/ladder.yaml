# Where does each native Redis lock fail?
# Injects a crash between SETNX and EXPIRE, a pause between the owner check and DEL, and a pause beyond the lease. If a
# lock does not have the fault point, its cell is not applicable. Violations are expected, so there are no gates.
# Takes about two minutes: lockbench run scenarios/ladder.yaml
name: ladder
seed: 42
strategies: [redis-setnx-expire, redis-set-nx, redis-owner-check, redis-lua]
workloads:
  - lock-only: { keys: 1, hold: 5ms }
load:
  - closed: { think: 20ms }
faults:
  - kill-client: { at: 1s, point: after-setnx }
  - pause-client: { at: 300ms, for: 2x lease, every: 1s, point: between-get-and-del }
  - pause-client: { at: 300ms, for: 2x lease, every: 1s, point: after-grant }
clients: { agents: 2, instances: 2, workers: 4 }
lock: { lease: 200ms, acquire-timeout: 1s }
warmup: 200ms
measure: 5s
trials: 2
gates: []
