# How does a lock handle a flash-sale spike?
# Traffic jumps a hundredfold. Most buyers want the same few items, some submit twice, and those who time out retry.
# Once the stock is sold out, the remaining buyers are rejected. Nothing may be oversold, with or without a lock.
# Takes under two minutes: lockbench run scenarios/flash-sale.yaml
name: flash sale
seed: 42
strategies:
  - redis-lua              # waiters poll
  - redisson-lock          # waiters are notified
workloads:
  - seckill:
      items: 10
      stock: 50            # per item
      rounds: 1            # no restocking
      work: 10ms           # payment and validation
      pick: zipf           # one buyer in three wants the first item
      retries: 3           # after an acquire timeout
      retry-pause: 200ms
      duplicates: 0.05     # one buyer in twenty submits twice
variants:
  locked: {}
  lock-free: { strategies: [no-lock], guards: [atomic] }       # one atomic operation
load:
  - spike: { base: 10/s, times: 100x, at: 1s, for: 2s, arrivals: poisson }
clients: { instances: 2, workers: 32 }
lock: { lease: 2s, acquire-timeout: 100ms }
warmup: 500ms
measure: 5s                # covers the spike and the period after it
trials: 3
slo: { response: 300ms }
gates:
  - violations == 0
  - error-share < 0.1%
