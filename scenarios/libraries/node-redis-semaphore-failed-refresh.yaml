# Does a lock of redis-semaphore survive one failed refresh?
# No: the next refresh comes after the lease has ended (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redis-semaphore-failed-refresh.yaml --only renewal.outage
name: redis-semaphore failed refresh
strategies:
  - node-redis-semaphore: { version: 5.8.0, kind: mutex }
  - node-redis-semaphore: { version: 5.8.0, kind: semaphore }
  - node-redis-semaphore: { version: 5.8.0, kind: redlock, backend: redis-quorum }
workloads: [lock-only]
