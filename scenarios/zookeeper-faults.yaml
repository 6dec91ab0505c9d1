# Is a ZooKeeper lock safe under client, session and ensemble faults?
# A holder pauses, crashes or loses its session, or the three-node ensemble loses its leader or quorum. Each variant is
# gated on the result that theory predicts, and runs ten trials to show that it is reproducible.
# Takes about thirteen minutes: lockbench run scenarios/zookeeper-faults.yaml
name: zookeeper-faults
seed: 42
server-warmup: 0s   # checks safety only
strategies: [zookeeper-mutex: { retry-base: 100ms }]
workloads:
  - lock-only: { keys: 1, hold: 100ms }
clients: { agents: 2, instances: 2, workers: 2 }
# The lease sets the session timeout.
lock: { lease: { renewed: 2s }, acquire-timeout: 5s }
backends: { zookeeper: { managed: { nodes: 3 } } }
warmup: 0ms
measure: 6s
trials: 10
variants:
  # Baseline: no fault and no violations.
  no-fault:
    workloads: [lock-only: { keys: 1, hold: 5ms }]
  # The holder pauses beyond its session timeout and overlaps with the next holder.
  pause:
    lock: { lease: { renewed: 500ms } }
    faults: [pause-client: { point: after-grant, at: 300ms, for: 2x lease }]
  # The same pause just before the write: the resource accepts the stale write.
  late-write:
    workloads: [seckill: { stock: 50, work: 10ms }]
    lock: { lease: { renewed: 500ms } }
    faults: [pause-client: { point: before-write, at: 300ms, for: 2x lease }]
  # The resource uses each acquisition's transaction ID as a fencing token, and rejects older ones.
  late-write-fenced:
    workloads: [seckill: { stock: 50, work: 10ms }]
    guards: [fence]
    lock: { lease: { renewed: 500ms } }
    faults: [pause-client: { point: before-write, at: 300ms, for: 2x lease }]
  # A pause shorter than the session timeout.
  short-pause:
    faults: [pause-client: { point: after-grant, at: 300ms, for: 0.1x lease, every: 600ms }]
  # The holder crashes: the lock becomes available only when its session expires.
  crash:
    lock: { lease: { renewed: 1s } }
    faults: [kill-client: { point: after-grant, at: 300ms }]
  # The ensemble expires a live holder's session.
  expired:
    faults: [expire-session: { point: after-grant, at: 300ms }]
  # The leader crashes just after an acquisition.
  leader:
    faults: [kill-leader: { point: after-grant, at: 300ms, for: 1s }]
  # An arbitrary server crashes, twice.
  member:
    faults: [kill-server: { at: 300ms, for: 500ms, every: 3s }]
  # Two of three servers crash: no acquire succeeds until the quorum returns, and the holder keeps its lock.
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
