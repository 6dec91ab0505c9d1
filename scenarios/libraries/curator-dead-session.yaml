# Is Curator's mutex safe after an outage that is longer than the session?
# No: a waiter acquires the lock with the node of its old session, which then expires (docs/libraries.md).
# Run: lockbench run scenarios/libraries/curator-dead-session.yaml
name: curator dead session
strategies: [java-curator]
workloads: [lock-only: { keys: 1, hold: 5s }]
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: { renewed: 4s }, acquire-timeout: 30s }
backends: { zookeeper: { managed: { nodes: 1 } } }
faults: [restart-server: { at: 500ms, for: 4500ms }]
warmup: 0s
server-warmup: 0s
measure: 18s
trials: 3
controls: false
gates: [violations == 0]
