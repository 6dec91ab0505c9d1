# Does the release of Redisson's fair lock report a lease that has ended?
# Not if the lock is free. RLock is the control (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/redisson-fair-lock.yaml --only release.truthful
name: redisson fair lock
strategies:
  - java-redisson: { version: 4.8.0, kind: fair }
  - java-redisson: { version: 4.8.0, kind: lock }
workloads: [lock-only]
