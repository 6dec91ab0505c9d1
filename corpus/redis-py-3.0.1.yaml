# The Lock of redis-py, with the fixes of https://github.com/redis/redis-py/issues/554 and /pull/1031.
# defect acquire.lost-reply: the client resends SET NX, which fails on its own key.
name: redis-py-3.0.1
strategies:
  - external:
      command: [corpus/python/run, with_redis_py.py, redis==3.0.1, setuptools==84.2.1]
      start-timeout: 10m
