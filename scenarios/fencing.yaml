# What does a fencing token prevent?
# Client pauses make the work outlive the lease under two locks. With the guard `none`, the resource accepts writes from
# stale holders; with `fence`, it rejects any token lower than one it has seen. Mutual exclusion fails in both cases:
# only the data anomalies differ.
# Takes about a minute: lockbench run scenarios/fencing.yaml
name: fencing
seed: 42
strategies: [redis-lua, redis-lua-fenced]
workloads:
  - seckill: { stock: 100, work: 5ms }
load:
  - closed: { think: 5ms }
guards: [none, fence]
faults:
  - pause-client: { at: 500ms, for: 2x lease, every: 1s, point: before-write }
clients: { agents: 2, instances: 2, workers: 4 }
lock: { lease: 200ms, acquire-timeout: 1s }
warmup: 200ms
measure: 6s
trials: 2
gates:
  - stale-write-accepted == 0 where guard == fence
  - damage == 0 where guard == fence
  - token-not-monotonic == 0 where strategy == redis-lua-fenced
