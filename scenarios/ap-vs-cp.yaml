# Which lock fits which workload: in-memory, quorum or database?
# Runs three workloads on fourteen servers, without faults. Session-based locks are compared with renewed leases.
# Takes about three minutes: lockbench run scenarios/ap-vs-cp.yaml
name: ap vs cp
seed: 42
strategies:
  - redis-lua
  - redisson-lock: { lease: { renewed: 10s } }
  - redlock
  - zookeeper-mutex
  - etcd-mutex
  - postgres-advisory-lock
workloads:
  - seckill: { items: 4, stock: 50, work: 1ms }
  - transfer
  - serial-number
clients: { agents: 2, instances: 4, workers: 4 }
lock: { lease: 10s, acquire-timeout: 1s }
backends:
  redis: { managed: { persistence: none } }
  redis-quorum: { managed: { nodes: 5 } }
  zookeeper: { managed: { nodes: 3 } }
  etcd: { managed: { nodes: 3 } }
warmup: 300ms
measure: 1s
trials: 3
gates:
  - violations == 0 where fault == none
