# How do the four lock families compare, and what happens when a holder pauses?
# About five minutes, including the warm-up of ZooKeeper: lockbench run scenarios/four-locks.yaml
name: four-locks
seed: 42
strategies:
  - redis-lua                                       # SET NX PX, released by a Lua script
  - redisson-lock: { lease: { renewed: 2s } }       # reentrant, with a watchdog
  - redlock                                         # a majority of five Redis servers
  - zookeeper-mutex                                 # Curator's recipe on three servers
workloads:                                          # little work and few cache hits, so that the lock sets the rate
  - seckill: { items: 4, stock: 100, work: 0s }                  # must not oversell
  - rate-limit: { users: 4, limit: 1, window: 5ms, work: 0s }    # must not exceed the limit
  - cache-rebuild: { keys: 16, expire-after: 1ms, rebuild: 0s }  # must not rebuild a value twice
variants:
  healthy: {}
  paused:                                           # a long GC pause just before the write
    strategies: [redis-lua, redisson-lock: { lease: { renewed: 500ms } }, redlock, zookeeper-mutex]
    workloads:
      - seckill: { items: 1, stock: 100, work: 1ms }
    lock: { lease: 500ms }
    faults: [pause-client: { point: before-write, at: 100ms, for: 1s }]
clients: { instances: 2, workers: 4 }
lock: { lease: 2s, acquire-timeout: 500ms }
warmup: 100ms
measure: 1500ms
trials: 5
repeat: 3                                           # trials with a fault
slo: { response: 100ms }
gates:
  - violations == 0 where variant == healthy
  - mutual-exclusion >= 1 where variant == paused   # expected: no lock stops a paused holder; see fencing.yaml
