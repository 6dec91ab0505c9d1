# Does a failed acquire of Redisson's RFencedLock leave the lock free?
# Not while replicas stall: it keeps its hold, which the next acquire re-enters. RLock is the control (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/redisson-fenced-lock.yaml --only servers.stalled-replicas
name: redisson fenced lock
strategies:
  - java-redisson: { version: 4.8.0, kind: fenced, backend: redis-replicated }
  - java-redisson: { version: 4.8.0, kind: lock, backend: redis-replicated }
workloads: [lock-only]
