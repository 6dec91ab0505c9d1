# Do you need a distributed lock, and is a simple one good enough?
# Runs a flash sale, a rate limiter and a cache rebuild on managed servers, under four native Redis locks and with
# resource-side protection alone.
# Takes under two minutes: lockbench run scenarios/quickstart.yaml
name: quickstart
seed: 42
strategies:
  - redis-setnx-expire     # SETNX, then EXPIRE
  - redis-set-nx           # SET NX PX, released by a plain DEL
  - redis-owner-check      # released by GET, compare, DEL
  - redis-lua              # released by compare-and-delete in one script
workloads:
  - seckill: { items: 1, stock: 100, work: 1ms }                       # must not oversell
  - rate-limit: { users: 4, limit: 10, window: 100ms, work: 1ms }      # must not exceed the limit
  - cache-rebuild: { keys: 4, expire-after: 50ms, rebuild: 10ms }      # must not rebuild an expired value twice
variants:
  locked: {}
  lock-free: { strategies: [no-lock], guards: [cas, atomic] }          # compare-and-set, or one atomic operation
load:
  - closed
clients: { instances: 2, workers: 8 }
lock: { lease: 2s, acquire-timeout: 500ms }
warmup: 250ms
measure: 1s
trials: 3
slo: { response: 100ms }
gates:
  - violations == 0 where variant == locked
  - violations == 0 where guard == atomic
  - violations == 0 where guard == cas and workload == seckill
  - violations == 0 where guard == cas and workload == rate-limit
  - duplicate-rebuild >= 1 where guard == cas and workload == cache-rebuild    # correct data, but duplicate rebuilds: a lock helps here
