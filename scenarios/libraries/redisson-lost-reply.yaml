# Does one release free a Redisson lock after the reply to an acquire was lost?
# No: the lost attempt counts as a hold, and the next attempt re-enters it (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/redisson-lost-reply.yaml --only 'acquire.*'
name: redisson lost reply
strategies:
  - java-redisson: { version: 4.8.0, backend: redis }
  - java-redisson: { version: 4.8.0, backend: redis-replicated }
workloads: [lock-only]
