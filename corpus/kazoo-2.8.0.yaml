# ReadLock and WriteLock of kazoo.
# defect acquire.handoff: a reader waits for a later writer.
# defect acquire.no-hold: the clean-up after a timeout ignores a connection error, and leaves its node.
# defect acquire.timeout: each wake-up restarts the timeout.
# defect release.truthful: a release reports success if its node is gone.
name: kazoo-2.8.0
strategies:
  - external:
      command: [corpus/python/run, with_kazoo.py, kazoo==2.8.0, six==1.17.0]
      backend: zookeeper
      kind: read-write
      start-timeout: 10m
