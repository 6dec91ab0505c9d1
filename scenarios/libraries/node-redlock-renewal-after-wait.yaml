# Does `using` of redlock 5 renew a lock that it had to wait for?
# No: it counts the lease from the first attempt, so holders overlap without any fault (docs/libraries.md).
# Run: lockbench run scenarios/libraries/node-redlock-renewal-after-wait.yaml
name: redlock renewal after a wait
strategies:
  - node-redlock: { version: 5.0.0-beta.2, backend: redis }
  - node-redlock: { version: 4.2.0, backend: redis }
workloads: [lock-only: { keys: 1, hold: 3s }]
clients: { agents: 2, instances: 2, workers: 2 }
# Without think time, the last holder would acquire again before any waiter.
load: [closed: { think: 1s }]
lock: { lease: { renewed: 2s }, acquire-timeout: 10s }
warmup: 0s
measure: 15s
trials: 1
