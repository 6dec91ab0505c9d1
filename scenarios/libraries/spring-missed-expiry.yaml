# Does a waiter of Spring's RedisLockRegistry acquire a lock soon after it expires?
# Not with pub/sub: it sleeps for its whole timeout. The spin lock is the control (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/spring-missed-expiry.yaml --only acquire.handoff
name: spring missed expiry
strategies:
  - java-spring: { version: 7.2.1, kind: pub-sub }
  - java-spring: { version: 7.2.1, kind: spin }
workloads: [lock-only]
