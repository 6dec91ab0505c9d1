# Can the lock itself serve as a rate limiter?
# Compares three ways to admit one request per user and window: a key set with NX and left to expire, a counter under a
# lock, and an atomic counter without a lock.
# Takes under a minute: lockbench run scenarios/limit.yaml
name: limit
seed: 42
strategies: [redis-set-nx, redis-lua]
workloads:
  - rate-limit: { users: 8, limit: 1, window: 100ms, algorithm: sliding-log, work: 1ms }
variants:
  lapse:
    workloads:
      - rate-limit: { users: 8, limit: 1, window: 100ms, algorithm: sliding-log, mode: lapse }
  counter: {}
  lock-free: { strategies: [no-lock], guards: [atomic] }
load:
  - closed: { think: 2ms }
clients: { instances: 2, workers: 8 }
lock: { lease: 2s, acquire-timeout: 500ms }
warmup: 500ms
measure: 2s
trials: 3
