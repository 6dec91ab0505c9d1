# Is a lock safer in Redis Cluster?
# Replication is still asynchronous, so a master crash loses unreplicated locks. Slot migration preserves locks. Each
# variant runs ten trials.
# Takes about eight minutes: lockbench run scenarios/cluster.yaml
name: cluster
seed: 42
strategies: [redis-lua: { backend: redis-cluster }]
workloads:
  - lock-only: { keys: 1, hold: 400ms }
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 500ms, acquire-timeout: 3s }
warmup: 0ms
measure: 5s
trials: 10
backends:
  # lockbench promotes the replica itself, to keep trials short. With `automatic`, the other masters do it after a few seconds.
  redis-cluster: { managed: { promotion: operator } }
variants:
  # The lock's master crashes with healthy replication: only in-flight writes are lost.
  race:
    faults: [failover: { replication: healthy, at: 300ms, every: 600ms }]
  # Replication has been stalled for a while.
  alone:
    faults: [failover: { replication: reset, at: 300ms }]
  # The replica must acknowledge the lock. The wait counts against the lease, so the lease is longer.
  waits:
    strategies: [redis-lua-wait: { backend: redis-cluster }]
    lock: { lease: 2s }
    faults: [failover: { replication: reset, at: 300ms }]
  # Redisson waits for replicas, unless the master knows that it has none. Its waiters are not notified
  # when the lock is lost, so a short acquire timeout makes them retry.
  redisson:
    strategies: [redisson-lock: { backend: redis-cluster }]
    # The hold must outlast the time that its clients take to find the new master.
    workloads: [lock-only: { keys: 1, hold: 3500ms }]
    lock: { lease: 5s, acquire-timeout: 100ms }
    measure: 13s
    faults: [failover: { replication: reset, cut-for: 3500ms, at: 300ms }]
  # No crash: the lock's slot migrates to the next master while the lock is held.
  migration:
    faults: [migrate-slot: { at: 300ms, every: 600ms }]
gates:
  - mutual-exclusion.trials >= 9 where variant == alone
  - violations == 0 where variant == migration
