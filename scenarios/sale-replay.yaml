# Does a lock survive three times last year's sale?
# Replays the hardest 20 seconds of an order log, with its keys; see docs/capacity.md.
# `lockbench init --from sale-replay sale.yaml` also writes a generated orders.csv. Replace it with your own export.
# About three minutes: lockbench capacity sale.yaml --target 3x
name: last year's sale
strategies: [redis-lua]
workloads:
  - seckill: { stock: 1000000, work: { p50: 20ms, p99: 80ms } }   # the log sets the number of items
load:
  - replay: { file: orders.csv, time: created_at, key: sku, hardest: 20s }
clients: { instances: 2, workers: 32 }
slo: { response: 200ms, percentile: p95 }
