# RedisLock of sherlock.
# missed acquire.timeout: it counts its pauses, and not the time that its requests take.
name: sherlock-0.4.1
strategies:
  - external:
      command: [corpus/python/run, with_sherlock.py, sherlock==0.4.1, redis==4.6.0]
      whole-seconds: true
      start-timeout: 10m
