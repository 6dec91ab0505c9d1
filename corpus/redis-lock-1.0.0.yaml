# redis-lock for Node.js.
# defect acquire.lost-reply: it repeats SET NX after an error, and fails on its own key.
# defect lease.clock: the wall clock decides whether a release deletes the key.
# defect release.delayed: DEL has no owner check.
name: redis-lock-1.0.0
strategies:
  - external:
      command: [corpus/node/run]
      objects: [lock.KEY]
      start-timeout: 10m
