# Does a lock stay safe when the same clients meet one failover after another?
# The locks of ap-vs-cp-faults.yaml meet three series of up to ten leader isolations. Each lasts seven seconds, and the
# next one waits until the servers agree again. Some of the locks fail the gate, so the run exits with 1.
# Takes about half an hour: lockbench run scenarios/back-to-back.yaml
name: back-to-back failovers
seed: 42
server-warmup: 0s   # checks safety only
strategies:
  - redis-lua: { backend: redis-replicated }
  - java-redisson: { backend: redis-replicated }
  - redlock
  - java-curator
  - etcd-mutex
workloads: [seckill: { items: 1, stock: 100000, work: 50ms }]
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 2s, acquire-timeout: 5s }
backends:
  redis-replicated: { managed: { replicas: 2, sentinels: 3 } }
  redis-quorum: { managed: { nodes: 5 } }
warmup: 200ms
faults: [isolate-leader: { point: after-grant, at: 200ms, every: 11s }]
measure: 117s
repeat: 3
gates:
  - double-grants == 0
