# python-redis-lock.
# defect acquire.handoff: an expiry wakes no waiter.
# defect acquire.timeout: each wake-up restarts the timeout.
# defect acquire.lost-reply: the client resends SET NX, which fails on its own key.
# defect renewal.outage: an error ends the renewal thread.
name: python-redis-lock-4.0.0
strategies:
  - external:
      command: [corpus/python/run, with_python_redis_lock.py, python-redis-lock==4.0.0, redis==8.2.1]
      renews: true
      whole-seconds: true
      objects: ["lock:KEY"]
      start-timeout: 10m
