# How do Redisson's watchdog, explicit leases and fair queue affect a lock?
# Takes about three minutes: lockbench run scenarios/redisson.yaml
name: redisson
seed: 42
strategies: [redisson-lock]
workloads:
  - seckill: { stock: 1000000, work: 600ms }
clients: { agents: 3, instances: 3, workers: 2 }
lock: { lease: { renewed: 300ms }, acquire-timeout: 5s }
warmup: 0ms
measure: 5s
trials: 3
variants:
  # The work takes twice the lease, which the watchdog renews.
  watchdog: {}
  # The same with an explicit lease, which is not renewed.
  explicit-lease:
    lock: { lease: 300ms, allow-short-lease: true }
  # A holder is killed, which also stops its watchdog.
  crash:
    workloads: [seckill: { stock: 1000000, work: 20ms }]
    faults: [kill-client: { at: 1s, point: after-grant }]
  # 24 workers contend for one lock, using pub/sub, polling or a queue.
  messages: &crowd
    workloads: [lock-only: { keys: 1, hold: 5ms }]
    clients: { workers: 8 }
    lock: { lease: 5s, acquire-timeout: 2s }
  polling:
    <<: *crowd
    strategies: [redis-lua]
  queue:
    <<: *crowd
    strategies: [redisson-fair-lock]
gates:
  - mutual-exclusion == 0 where variant == watchdog
  - mutual-exclusion >= 1 where variant == explicit-lease
  - recovery.max <= 600ms where variant == crash
