# Does the RedlockMutex of redis-semaphore tolerate a slow node?
# No: it waits for every node, and then reports success even if the lease has ended (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redis-semaphore-stalled-node.yaml --only 'quorum.*'
name: redis-semaphore stalled node
strategies:
  - node-redis-semaphore: { version: 5.8.0, kind: redlock, backend: redis-quorum }
workloads: [lock-only]
