# RedisLockProvider of ShedLock.
# defect release.late: DEL has no owner check.
# defect release.delayed: the same.
# defect acquire.lost-reply: Lettuce resends SET NX, which fails on its own key.
# defect lease.clock: after a step back, a release extends the lease until lockAtLeastUntil.
name: shedlock-redis-6.3.0
strategies:
  - external:
      command: [corpus/java/run, WithShedLock, "6.3.0"]
      tries-once: true
      verifies-release: false
      objects: ["job-lock:default:KEY"]
      start-timeout: 10m
