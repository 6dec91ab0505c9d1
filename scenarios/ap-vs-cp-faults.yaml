# Do I need an AP or a CP lock?
# Five locks meet the same faults, and the run ends in a decision matrix (docs/choosing-a-lock.md). Replace the gates
# with your requirements. These rule out some of the locks, so the run exits with 1.
# Takes about seventeen minutes: lockbench run scenarios/ap-vs-cp-faults.yaml
name: ap vs cp under faults
seed: 42
strategies:
  - redis-lua: { backend: redis-replicated }
  - redisson-lock: { backend: redis-replicated }
  - redlock
  - zookeeper-mutex
  - etcd-mutex
workloads: [seckill: { items: 1, stock: 100000, work: 50ms }]
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 2s, acquire-timeout: 5s }
backends:
  redis-replicated: { managed: { replicas: 2, sentinels: 3 } }
  redis-quorum: { managed: { nodes: 5 } }
warmup: 200ms
trials: 3
repeat: 1
variants:
  no-fault:
    workloads: [lock-only: { keys: 16, hold: 1ms }]
    lock: { acquire-timeout: 1s }
    clients: { workers: 8 }
    measure: 1s
  # Seven clients wait while one works.
  long-wait:
    workloads: [lock-only: { keys: 1, hold: 100ms }]
    lock: { acquire-timeout: 1s }
    clients: { workers: 4 }
    measure: 1s
  holder-crash:
    faults: [kill-client: { point: after-grant, at: 200ms, every: 3500ms }]
    clients: { agents: 4, instances: 4, workers: 1 }
    measure: 10500ms
  holder-pause:
    guards: [none, fence]
    faults: [pause-client: { point: before-write, at: 200ms, for: 3s, every: 4500ms }]
    clients: { workers: 1 }
    measure: 13s
  # Many holds outlast the outage, so a lost lock shows. Steady arrivals time the outage.
  leader-crash: &outage
    # Small pools, because each idle connection fails once before it reconnects.
    strategies:
      - redis-lua: { backend: redis-replicated, connections: { pool: 2 } }
      - redisson-lock: { backend: redis-replicated, connections: { pool: 2 } }
      - redlock
      - zookeeper-mutex
      - etcd-mutex
    workloads: [lock-only: { keys: 128, hold: 6s }]
    load: [constant: { rate: 15/s }]
    lock: { lease: 8s, acquire-timeout: 200ms }
    clients: { workers: 64 }
    faults: [kill-leader: { at: 2s, every: 6s }]
    measure: 20s
  server-restart:
    <<: *outage
    faults: [restart-server: { nodes: all, at: 2s, every: 9s }]
  leader-isolated:
    faults: [isolate-leader: { point: after-grant, at: 200ms, every: 8s }]
    measure: 87s
  # The isolated holder works past its session. A fixed lease cannot be shorter than the work.
  isolated-holder:
    strategies: [zookeeper-mutex, etcd-mutex]
    workloads: [seckill: { items: 8, pick: uniform, stock: 100000, work: 6s }]
    lock: { lease: { renewed: 2s }, acquire-timeout: 10s }
    clients: { workers: 8 }
    guards: [none, fence]
    faults: [isolate-leader: { at: 200ms, every: 10s }]
    measure: 19s
gates:
  - double-grants == 0
  - damage == 0 where guard == fence
  - outage < 8s where variant == leader-isolated
