# Does redlock 4 work while a minority of its nodes stalls?
# No: it waits for the reply of every node (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redlock-v4-stalled-node.yaml --only quorum.minority
name: redlock v4 stalled node
strategies:
  - node-redlock: { version: 4.2.0 }
workloads: [lock-only]
