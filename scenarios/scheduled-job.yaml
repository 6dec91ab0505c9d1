# Why does a locked job run on every node, and what stops it?
# Four nodes wake up to 50 ms apart and try the lock once, as with ShedLock. A job of 2 ms has released its lock before the
# next node wakes, unless it keeps the lock for a minimum time or leaves a marker. Use mysql-lease-table for ShedLock's table.
# Takes about a minute: lockbench run scenarios/scheduled-job.yaml
name: scheduled job
seed: 42
strategies: [redis-lua]
workloads:
  - scheduled-job: { every: 500ms, skew: 50ms, work: 2ms, marker: false }
  - scheduled-job: { every: 500ms, skew: 50ms, work: 2ms, marker: false, lock-at-least-for: 400ms }
  - scheduled-job: { every: 500ms, skew: 50ms, work: 2ms, marker: true, acquire-timeout: 1s }
clients: { instances: 4, workers: 1 }
lock: { lease: 5s }
warmup: 0s
measure: 5s
trials: 3
gates: []   # the first workload is meant to run twice
