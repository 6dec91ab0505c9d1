# What is the cost of a lock that survives a power failure?
# Compares in-memory Redis with servers that fsync before replying: Redis, Redis with replica acknowledgement, ZooKeeper
# and etcd. PostgreSQL also fsyncs, but keeps advisory locks in memory.
# Takes about three minutes: lockbench run scenarios/durability.yaml
name: durability
seed: 42
strategies:
  - redis-lua
  - redis-lua: { backend: redis-replicated }
  - redis-lua-wait
  - zookeeper-mutex
  - etcd-mutex
  - postgres-advisory-lock
workloads:
  - lock-only: { pick: own, hold: 0ms }
  - lock-only: { keys: 1, hold: 1ms }
clients: { agents: 2, instances: 4, workers: 4 }
lock: { lease: 10s, acquire-timeout: 1s }
backends:
  redis: { managed: { persistence: none } }
  redis-replicated: { managed: { replicas: 1, sentinels: 0, persistence: aof-always } }
  zookeeper: { managed: { nodes: 3 } }
  etcd: { managed: { nodes: 3 } }
warmup: 300ms
measure: 1s
trials: 3
