# lock4j on RedisTemplate.
# defect renewal.outage: an exception ends the renewal timer.
# defect renewal.stops: only a deleted key stops the renewal, so a failed release does not.
# defect acquire.lost-reply: Lettuce resends SET NX, which fails on its own key.
# defect lease.clock: java.util.Timer follows the wall clock, so a step back delays the renewal.
name: lock4j-2.2.7
strategies:
  - external:
      command: [corpus/java/run, WithLock4j]
      renews: true
      start-timeout: 10m
