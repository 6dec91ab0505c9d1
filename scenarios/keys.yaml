# How does throughput scale with the number of lock keys?
# Runs a saturated flash sale with 1, 4, 16 and 64 items. One key allows at most 1 / (hold time + handoff latency) sales
# per second, regardless of the number of waiters. The report shows this per-key throughput limit and how close the
# busiest key came. Total throughput is at most that limit times the number of keys.
# More items change the demand. To spread one item over several keys, use `segments`; see docs/capacity.md.
# Takes under a minute: lockbench run scenarios/keys.yaml
name: keys
seed: 42
strategies:
  - redis-lua: { retry: { jitter: { from: 10ms, to: 30ms } } }
workloads:
  - seckill: { items: 1, stock: 40, work: 50ms }
sweep:
  workloads.seckill.items: [1, 4, 16, 64]
load:
  - closed
clients: { instances: 2, workers: 256 }
lock: { lease: 10s, acquire-timeout: 1s }
warmup: 1s
measure: 4s
trials: 2
gates:
  - violations == 0
