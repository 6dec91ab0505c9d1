# redlock-py.
# defect quorum.minority: it asks one node after another, and raises if any fails.
# inconclusive quorum.release: it relies on quorum.minority.
# inconclusive quorum.rollback: the same.
name: redlock-py-1.0.8
strategies:
  - external:
      command: [corpus/python/run, with_redlock_py.py, redlock-py==1.0.8, redis==8.2.1]
      backend: redis-quorum
      verifies-release: false
      start-timeout: 10m
