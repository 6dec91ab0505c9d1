# What happens to a lock when Redis has two masters?
# The master pauses until the sentinels promote a replica, then resumes as a stale master. Clients of both acquire the
# same lock, unless it waits for replicas. Also runs a Sentinel failover, which takes seconds where the manual one in
# scenarios/failover.yaml takes milliseconds. Each variant runs ten trials.
# Takes about eight minutes: lockbench run scenarios/split-brain.yaml
name: split-brain
seed: 42
strategies: [redis-lua: { backend: redis-replicated }]
workloads:
  - lock-only: { keys: 1, hold: 200ms }
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 500ms, acquire-timeout: 3s }
warmup: 0ms
measure: 7s
trials: 10
backends:
  redis-replicated: { managed: { replicas: 1, sentinels: 3 } }
variants:
  split:
    faults: [split-brain: { at: 300ms, for: 2s }]
  split-waits:
    strategies: [redis-lua-wait]
    # Waiting for replicas counts against the lease, so the lease is longer.
    lock: { lease: 2s }
    faults: [split-brain: { at: 300ms, for: 2s }]
gates:
  - mutual-exclusion.trials >= 9 where variant == split
  - mutual-exclusion == 0 where variant == split-waits
