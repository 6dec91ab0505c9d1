# What does a lock cost that survives a power cut? A Redis that keeps everything in memory, beside servers that sync what they write before they answer: a Redis, the same with a
# replica that must have the lock too, ZooKeeper and etcd. PostgreSQL syncs as well, but keeps its advisory locks in memory all the same. About three minutes:
# lockbench run scenarios/durability.yaml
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
lock: { lease: 10s, patience: 1s }
backends:
  redis: { managed: { persistence: none } }
  redis-replicated: { managed: { replicas: 1, sentinels: 0, persistence: aof-always } }
  zookeeper: { managed: { nodes: 3 } }
  etcd: { managed: { nodes: 3 } }
warmup: 300ms
measure: 1s
trials: 3
gates: []
