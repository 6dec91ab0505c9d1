# How fast are Redisson, Curator, redsync and redis-py themselves?
# Each library runs beside the native strategy with the same algorithm. This needs Maven, a JDK, Go and Python (docs/drivers.md).
# Takes about three minutes, plus the warm-up of the JVMs: lockbench run scenarios/libraries.yaml
name: libraries
seed: 42
strategies: [redis-lua, python-redis, redisson-lock, java-redisson, redlock, go-redsync, zookeeper-mutex, java-curator]
workloads: [lock-only: { pick: own, hold: 0ms }]
clients: { agents: 1, instances: 1, workers: 8 }
lock: { lease: 10s, acquire-timeout: 2s }
warmup: 500ms
measure: 2s
trials: 3
variants:
  uncontended: {}
  contended:
    workloads: [lock-only: { keys: 1, hold: 2ms }]
