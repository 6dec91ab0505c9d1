# Do scheduled jobs, order states, serial numbers and transfers need a lock?
# Compares correct locks, with a lease far longer than the work, against lock-free compare-and-set.
# Takes under four minutes: lockbench run scenarios/back-office.yaml
name: back office
seed: 42
strategies: [no-lock, redis-set-nx, redis-lua]
workloads:
  - scheduled-job: { jobs: 2, every: 50ms, work: 2ms }
  - order-states: { orders: 4, work: 2ms }
  - serial-number: { work: 2ms }
  - transfer: { accounts: 8, work: 2ms }
load:
  - closed: { think: 2ms }
guards: [none, cas]
clients: { instances: 2, workers: 4 }
lock: { lease: 2s, acquire-timeout: 1s }
warmup: 500ms
measure: 2s
trials: 3
