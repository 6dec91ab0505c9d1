# Does a renewed lock of Spring's RedisLockRegistry expire after its release failed?
# No: the renewal continues, although no thread holds the lock (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/spring-failed-release.yaml --only renewal.stops
name: spring failed release
strategies:
  - java-spring: { version: 7.2.1, kind: spin }
  - java-spring: { version: 7.2.1, kind: pub-sub }
workloads: [lock-only]
