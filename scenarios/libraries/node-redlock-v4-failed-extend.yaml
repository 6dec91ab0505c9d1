# Does a lock of redlock 4 survive one failed extend request?
# No: the library then deletes the lock (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redlock-v4-failed-extend.yaml --only renewal.outage
name: redlock v4 failed extend
strategies:
  - node-redlock: { version: 4.2.0 }
workloads: [lock-only]
