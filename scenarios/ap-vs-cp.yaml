# Which lock for which job? Locks that live in memory beside locks that a quorum or a database keeps, under three jobs, with
# nothing broken. Locks that live by a session are compared with a lease that is renewed. Fourteen servers, about three minutes:
# lockbench run scenarios/ap-vs-cp.yaml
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
lock: { lease: 10s, patience: 1s }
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
