# How do the four lock families compare as the work under the lock grows, and what happens when a holder pauses?
# Under five minutes, including the warm-up of ZooKeeper: lockbench run scenarios/four-locks.yaml
name: four-locks
seed: 42
strategies:
  - redis-lua                                       # SET NX PX, released by a Lua script
  - redisson-lock: { lease: { renewed: 2s } }       # reentrant, with a watchdog
  - redlock                                         # a majority of five Redis servers
  - zookeeper-mutex                                 # Curator's recipe on three servers
workloads:                                          # few keys and few cache hits, so that clients contend
  - seckill: { items: 4, stock: 100 }                            # must not oversell
  - rate-limit: { users: 4, limit: 1, window: 5ms, work: 0s }    # must not exceed the limit
  - cache-rebuild: { keys: 16, expire-after: 1ms, rebuild: 0s }  # must not rebuild a value twice
sweep:
  workloads.seckill.work: [0ms, 2ms, 20ms]          # the lock alone, a cache update, a database transaction
variants:
  healthy: {}
  paused:                                           # a long GC pause just before the write
    sweep: false
    strategies: [redis-lua, redisson-lock: { lease: { renewed: 500ms } }, redlock, zookeeper-mutex]
    workloads:
      - seckill: { items: 1, stock: 100, work: 1ms }
    lock: { lease: 500ms }
    faults: [pause-client: { point: before-write, at: 100ms, for: 1s }]
    measure: 1500ms
clients: { instances: 2, workers: 4 }
lock: { lease: 2s, acquire-timeout: 1s }
server-warmup: 45s
warmup: 100ms
measure: 1s
trials: 4
repeat: 3                                           # trials with a fault
gates:
  - violations == 0 where variant == healthy
  - mutual-exclusion >= 1 where variant == paused   # expected: no lock stops a paused holder; see fencing.yaml
