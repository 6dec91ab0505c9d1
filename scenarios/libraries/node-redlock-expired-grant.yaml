# Does redlock 5 reject an acquire that took longer than its lease?
# No: it returns a lock that has already expired (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redlock-expired-grant.yaml --only quorum.validity
name: redlock expired grant
strategies:
  - node-redlock: { version: 5.0.0-beta.2 }
workloads: [lock-only]
