# Is an etcd lock safe when its holder pauses or crashes?
# Each variant runs ten trials on a three-node cluster, to show that its result is reproducible. etcd leases are whole
# seconds, and the server checks for expiry twice per second.
# Takes about four minutes: lockbench run scenarios/etcd-faults.yaml
name: etcd-faults
seed: 42
strategies: [etcd-mutex]
workloads:
  - lock-only: { keys: 1, hold: 100ms }
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: { renewed: 2s }, acquire-timeout: 6s }
backends: { etcd: { managed: { nodes: 3 } } }
warmup: 0ms
measure: 6s
trials: 10
variants:
  # Baseline: no fault and no violations.
  no-fault:
    workloads: [lock-only: { keys: 1, hold: 5ms }]
  # The holder pauses beyond its lease and overlaps with the next holder.
  pause:
    faults: [pause-client: { point: after-grant, at: 300ms, for: 2x lease }]
  # The holder crashes: the lock becomes available only when its lease expires.
  crash:
    faults: [kill-client: { point: after-grant, at: 300ms }]
gates:
  - violations == 0 where variant == no-fault
  - mutual-exclusion.trials >= 9 where variant == pause
  - mutual-exclusion == 0 where variant == crash
