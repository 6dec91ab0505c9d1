# ReadLock and WriteLock of kazoo, with the fix of https://github.com/python-zk/kazoo/issues/649.
# defect acquire.no-hold: the clean-up after a timeout ignores a connection error, and leaves its node.
# defect acquire.timeout: each wake-up restarts the timeout.
# defect release.truthful: a release reports success if its node is gone.
name: kazoo-2.11.0
strategies:
  - external:
      command: [corpus/python/run, with_kazoo.py, kazoo==2.11.0]
      backend: zookeeper
      kind: read-write
      start-timeout: 10m
