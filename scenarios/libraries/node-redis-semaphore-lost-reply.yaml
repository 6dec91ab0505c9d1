# Can redis-semaphore acquire a free key if one reply is lost?
# No: ioredis sends the request again, and it is denied by its own entry (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redis-semaphore-lost-reply.yaml --only acquire.lost-reply
name: redis-semaphore lost reply
strategies:
  - node-redis-semaphore: { version: 5.8.0, kind: mutex }
  - node-redis-semaphore: { version: 5.8.0, kind: semaphore }
workloads: [lock-only]
