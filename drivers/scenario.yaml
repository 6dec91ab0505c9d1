# A gate for your lock. In this directory: lockbench run scenario.yaml --allow-exec
name: my lock
strategies: [external: { command: [./run] }]
workloads: [lock-only: { keys: 1, hold: 20ms }]
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 1s, acquire-timeout: 200ms }
warmup: 200ms
measure: 2s
trials: 1
variants:
  contended: {}
  uncontended:
    workloads: [lock-only: { pick: own, hold: 1ms }]
  # A holder resumes after its lease has expired, and releases while another client holds the lock.
  paused:
    workloads: [lock-only: { keys: 1, hold: 200ms }]
    faults: [pause-client: { point: before-release, at: 0ms, for: 1500ms, every: 2s }]
    load: [closed: { think: 20ms }]
    measure: 8s
gates:
  - violations == 0 where variant == contended
  - non-owner-release == 0 where variant == paused
  - cost.round-trips < 2.5 where variant == uncontended
