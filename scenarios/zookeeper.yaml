# What does a ZooKeeper lock cost compared with Redis, and how costly is the herd effect?
# Uses a three-node ensemble.
# Takes about three minutes: lockbench run scenarios/zookeeper.yaml
name: zookeeper
seed: 42
strategies: [redis-lua, zookeeper-mutex, zookeeper-herd]
workloads:
  - lock-only: { pick: own, hold: 0ms }
  - lock-only: { keys: 1, hold: 1ms }
clients: { agents: 2, instances: 4, workers: 8 }
lock: { lease: 10s, acquire-timeout: 5s }
backends: { zookeeper: { managed: { nodes: 3 } } }
warmup: 500ms
measure: 5s
trials: 3
