# A gate for your lock. In this directory: lockbench run scenario.yaml --allow-exec
# To find its defects: lockbench audit . --allow-exec
name: my lock
strategies:
  # The audit reads this too, and tests only what is declared here. Edit it to match your lock.
  - external:
      command: [./run]
      kind: lock      # or read-write, or semaphore
      renews: false   # true if it can renew a lease until the release
      tokens: false   # true if it returns fencing tokens
      objects: [KEY]  # what it stores for a lock named KEY, the lock itself first: ["lock:KEY", "KEY:token"]
      # Also, if true of its API: tries-once, whole-seconds, one-lease, one-connection. See docs/drivers.md.
      start-timeout: 10m  # includes the build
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
  # A holder is killed, and its lock must expire.
  crashed:
    faults: [kill-client: { point: after-grant, at: 200ms }]
    measure: 4s
gates:
  - violations == 0 where variant == contended
  - violations == 0 where variant == crashed
  - cost.round-trips < 2.5 where variant == uncontended
  - new-defects == 0  # audits the lock; list the defects that you know under `accept`
