# Redlock of pottery.
# defect quorum.minority: a denied attempt waits for every node.
# defect release.truthful: by default, a release that reaches no node raises the error of a lock that was not held.
name: pottery-3.0.1
strategies:
  - external:
      command: [corpus/python/run, with_pottery.py, pottery==3.0.1, redis==8.2.1]
      backend: redis-quorum
      start-timeout: 10m
