# Compares your lock with the base of a pull request. Both need this driver, so merge it first.
# In the root of the repository: lockbench run THIS-FILE --base origin/main --allow-exec
name: pull request
strategies:
  # Declare here what scenario.yaml declares about your lock.
  - external: &lock
      command: ["my-lock/run"]
      objects: [KEY]
      start-timeout: 10m  # includes the build
workloads: [lock-only: { keys: 4, hold: 2ms }]
clients: { instances: 2, workers: 2 }
warmup: 500ms
measure: 2s
server-warmup: 15s  # for a JVM; each new one gets a third
budget: 1m  # for further trials
variants:
  base:
    strategies:
      - external: { <<: *lock, command: ["base/my-lock/run"] }
  candidate: {}
# --base adds the gate `new-defects == 0`, which audits the lock under faults.
gates:
  - versus: { variant: base }
    served: -5%
    cost.round-trips: +10%
