# RedisLockProvider of ShedLock, with the fix of https://github.com/lukas-krecan/ShedLock/pull/2584 enabled.
# defect acquire.lost-reply: Lettuce resends SET NX, which fails on its own key.
# defect lease.clock: after a step back, a release extends the lease until lockAtLeastUntil.
name: shedlock-redis-6.9.2
strategies:
  - external:
      command: [corpus/java/run, WithShedLock]
      options: { safe-update: true }
      tries-once: true
      verifies-release: false
      objects: ["job-lock:default:KEY"]
      start-timeout: 10m
