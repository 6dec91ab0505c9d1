# What does a lock in ZooKeeper cost beside one in Redis, and what does it cost to wake everybody? An ensemble of three, about three minutes:
# lockbench run scenarios/zookeeper.yaml
name: zookeeper
seed: 42
strategies: [redis-lua, zookeeper-mutex, zookeeper-herd]
workloads:
  - lock-only: { pick: own, hold: 0ms }
  - lock-only: { keys: 1, hold: 1ms }
clients: { agents: 2, instances: 4, workers: 8 }
lock: { lease: 10s, patience: 5s }
backends: { zookeeper: { managed: { nodes: 3 } } }
warmup: 500ms
measure: 5s
trials: 3
gates: []
