# Is a lock reentrant, or does its holder block on itself?
# A critical section calls code that acquires the same lock.
# Takes about 30 seconds: lockbench run scenarios/reentry.yaml
name: reentry
seed: 42
strategies: [redis-lua, redisson-lock, zookeeper-mutex]
workloads:
  - reentrant: { keys: 8, work: 1ms }
clients: { agents: 2, instances: 2, workers: 4 }
lock: { lease: 500ms, acquire-timeout: 1.5x lease }
warmup: 0ms
measure: 3s
trials: 3
gates:
  - mutual-exclusion == 0
