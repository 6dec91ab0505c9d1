# Does redis-semaphore keep its limit if callers use different leases?
# No: each caller expires the other holders by its own lease (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redis-semaphore-mixed-leases.yaml --only exclusion.permits
name: redis-semaphore mixed leases
strategies:
  - node-redis-semaphore: { version: 5.8.0, kind: semaphore }
workloads: [lock-only]
