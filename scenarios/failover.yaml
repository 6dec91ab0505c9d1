# Does a Redis failover lose the lock?
# The master crashes while the lock is held, and a replica is promoted. Variants with an unreplicated lock are gated on
# showing a violation. Locks that wait for replicas cannot be acquired during the partition, so they read as
# unavailable, with no double grant. Random losses have no gate. Each variant runs ten trials.
# Takes about ten minutes: lockbench run scenarios/failover.yaml
name: failover
seed: 42
strategies: [redis-lua: { backend: redis-replicated }]
workloads:
  - lock-only: { keys: 1, hold: 400ms }
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 500ms, acquire-timeout: 3s }
warmup: 0ms
measure: 6s
trials: 10
backends:
  # No sentinels: lockbench promotes the replica itself, to keep trials short.
  redis-replicated: { managed: { replicas: 1, sentinels: 0 } }
variants:
  # The master crashes with healthy replication: only in-flight writes are lost.
  race:
    faults: [failover: { replication: healthy, at: 300ms, every: 600ms }]
  # Replication has been stalled for a while, unnoticed by the master.
  unheard:
    faults: [failover: { replication: silent, at: 300ms }]
  # As above, but the master knows that its replica is disconnected.
  alone:
    faults: [failover: { replication: reset, at: 300ms }]
  # The replica must acknowledge the lock. The wait counts against the lease, so the lease is longer.
  waits: &waits
    strategies: [redis-lua-wait]
    lock: { lease: 2s }
    faults: [failover: { replication: silent, at: 300ms }]
  waits-alone:
    <<: *waits
    faults: [failover: { replication: reset, at: 300ms }]
  # Redisson waits for replicas and releases unacknowledged locks. Its waiters are not notified
  # when the lock is lost, so a short acquire timeout makes them retry.
  redisson: &redisson
    strategies: [redisson-lock: { backend: redis-replicated }]
    workloads: [lock-only: { keys: 1, hold: 800ms }]
    lock: { lease: 2s, acquire-timeout: 100ms }
    faults: [failover: { replication: silent, at: 300ms }]
  # Redisson stops waiting once the master knows that it has no replicas.
  # The hold must outlast the time that its clients take to find the new master.
  redisson-alone:
    <<: *redisson
    workloads: [lock-only: { keys: 1, hold: 3500ms }]
    lock: { lease: 5s, acquire-timeout: 100ms }
    measure: 13s
    faults: [failover: { replication: reset, cut-for: 3500ms, at: 300ms }]
gates:
  - mutual-exclusion.trials >= 9 where variant == unheard
  - mutual-exclusion.trials >= 9 where variant == alone
  - mutual-exclusion.trials >= 9 where variant == redisson-alone
  - double-grants == 0 where strategy == redis-lua-wait
