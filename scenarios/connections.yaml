# How many connections does an application need?
# One instance runs 64 workers on many more locks, so they contend for connections rather than locks. Compares one
# shared connection, pools of 2, 10 and 64, and one connection per worker.
# Takes under a minute: lockbench run scenarios/connections.yaml
name: connections
seed: 42
strategies:
  - redis-lua: { connections: { shared: 1 } }
  - redis-lua: { connections: { pool: 2 } }
  - redis-lua: { connections: { pool: 10 } }
  - redis-lua: { connections: { pool: 64 } }
  - redis-lua: { connections: per-worker }
workloads:
  - lock-only: { keys: 1000, hold: 5ms }
load:
  - closed
clients: { instances: 1, workers: 64 }
network: { rtt: 1ms }
warmup: 500ms
measure: 2s
trials: 3
slo: { response: 20ms }
