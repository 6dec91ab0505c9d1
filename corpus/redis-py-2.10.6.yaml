# The Lock of redis-py that used no scripts.
# defect lease.crash: SETNX and PEXPIRE are separate requests.
# defect acquire.after-error: a failed PEXPIRE leaves a key without a TTL.
# defect acquire.delayed: a late PEXPIRE shortens the lease of the next holder.
# defect acquire.lost-reply: the client resends SETNX, which fails on its own key.
# defect release.delayed: DEL follows WATCH and GET without MULTI.
name: redis-py-2.10.6
strategies:
  - external:
      command: [corpus/python/run, with_redis_py.py, redis==2.10.6, setuptools==84.2.1]
      start-timeout: 10m
