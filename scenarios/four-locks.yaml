# How do the four lock families compare, and what happens when a holder pauses?
# Under four minutes, including the warm-up of ZooKeeper: lockbench run scenarios/four-locks.yaml
name: four-locks
seed: 42
strategies:
  - redis-lua                                       # SET NX PX, released by a Lua script
  - redisson-lock: { lease: { renewed: 2s } }       # reentrant, with a watchdog
  - redlock                                         # a majority of five Redis servers
  - zookeeper-mutex                                 # Curator's recipe on three servers
workloads:
  - seckill: { items: 1, stock: 100, work: 1ms }                       # must not oversell
  - rate-limit: { users: 4, limit: 5, window: 100ms, work: 1ms }       # must not exceed the limit
  - cache-rebuild: { keys: 4, expire-after: 50ms, rebuild: 10ms }      # must not rebuild a value twice
variants:
  healthy: {}
  paused:                                           # a long GC pause just before the write
    strategies: [redis-lua, redisson-lock: { lease: { renewed: 500ms } }, redlock, zookeeper-mutex]
    workloads:
      - seckill: { items: 1, stock: 100, work: 1ms }
    lock: { lease: 500ms }
    faults: [pause-client: { point: before-write, at: 100ms, for: 1s }]
clients: { instances: 2, workers: 8 }
lock: { lease: 2s, acquire-timeout: 500ms }
warmup: 250ms
measure: 1500ms
trials: 3
slo: { response: 100ms }
gates:
  - violations == 0 where variant == healthy
  - mutual-exclusion >= 1 where variant == paused   # expected: no lock stops a paused holder; see fencing.yaml
