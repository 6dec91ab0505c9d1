# What is a lock in ZooKeeper worth when a holder pauses, dies or loses its session, and when the ensemble loses its leader or its quorum? Each variant is one schedule, with the
# answer that theory gives as its gate. Ten trials each, because a schedule shows something only if it works every time. An ensemble of three, about thirteen minutes:
# lockbench run scenarios/zookeeper-faults.yaml
name: zookeeper-faults
seed: 42
server-warmup: 0s   # checks safety only
strategies: [zookeeper-mutex: { retry-base: 100ms }]
workloads:
  - lock-only: { keys: 1, hold: 100ms }
clients: { agents: 2, instances: 2, workers: 2 }
# The length of a session.
lock: { lease: { renewed: 2s }, patience: 5s }
backends: { zookeeper: { managed: { nodes: 3 } } }
warmup: 0ms
measure: 6s
trials: 10
variants:
  # Nothing is broken, and nothing breaks.
  no-fault:
    workloads: [lock-only: { keys: 1, hold: 5ms }]
  # The holder stands still for longer than its session, and the next one is let in beside it.
  pause:
    lock: { lease: { renewed: 500ms } }
    faults: [pause-client: { point: after-grant, at: 300ms, for: 2x lease }]
  # The same right before it writes: the register takes the write.
  late-write:
    workloads: [seckill: { stock: 50, work: 10ms }]
    lock: { lease: { renewed: 500ms } }
    faults: [pause-client: { point: before-write, at: 300ms, for: 2x lease }]
  # The register knows the number of the transaction that made each grant, and refuses what is older.
  late-write-fenced:
    workloads: [seckill: { stock: 50, work: 10ms }]
    guards: [fence]
    lock: { lease: { renewed: 500ms } }
    faults: [pause-client: { point: before-write, at: 300ms, for: 2x lease }]
  # A pause that a session outlives.
  short-pause:
    faults: [pause-client: { point: after-grant, at: 300ms, for: 0.1x lease, every: 600ms }]
  # The holder dies: its lock is free again after its session, and not before.
  crash:
    lock: { lease: { renewed: 1s } }
    faults: [kill-client: { point: after-grant, at: 300ms }]
  # The servers end the session of a holder that lives.
  expired:
    faults: [expire-session: { point: after-grant, at: 300ms }]
  # The leader dies right after it granted the lock.
  leader:
    faults: [kill-leader: { point: after-grant, at: 300ms, for: 1s }]
  # Any server dies, twice.
  member:
    faults: [kill-server: { at: 300ms, for: 500ms, every: 3s }]
  # Two of three die: nobody is granted anything for as long as that lasts, and who held the lock holds it afterwards.
  quorum:
    faults: [lose-quorum: { point: after-grant, at: 300ms, for: 2s }]
gates:
  - violations == 0 where variant == no-fault
  - mutual-exclusion.trials >= 9 where variant == pause
  - stale-write-accepted.trials >= 9 where variant == late-write
  - damage == 0 where variant == late-write-fenced
  - mutual-exclusion == 0 where variant == short-pause
  - mutual-exclusion == 0 where variant == crash
  - recovery.max <= 1200ms where variant == crash
  - mutual-exclusion.trials >= 9 where variant == expired
  - mutual-exclusion == 0 where variant == leader
  - mutual-exclusion == 0 where variant == member
  - mutual-exclusion == 0 where variant == quorum
