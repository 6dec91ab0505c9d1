# Does a waiter of Redisson's read-write lock notice every release?
# Not that of a write lock while its own attempt is in flight. RLock is the control (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/redisson-missed-release.yaml --only acquire.handoff
name: redisson missed release
strategies:
  - java-redisson: { version: 4.8.0, kind: read-write }
  - java-redisson: { version: 4.8.0, kind: lock }
workloads: [lock-only]
