# Can a pause shorter than the lease cause a violation?
# Injects a thousand pauses just after acquire or just before release, and another thousand under a renewed lease.
# Takes about six minutes: lockbench run scenarios/pauses.yaml
name: pauses
seed: 42
strategies: [redis-lua]
workloads:
  - seckill: { stock: 1000000, work: 5ms }
clients: { agents: 2, instances: 2, workers: 4 }
lock: { lease: 400ms, acquire-timeout: 3s }
warmup: 0ms
measure: 17s
trials: 10
variants:
  fixed:
    faults: [pause-client: { point: after-grant, at: 50ms, for: 0.2x lease, every: 160ms }]
  renewed:
    strategies: [redisson-lock]
    lock: { lease: { renewed: 400ms } }
    faults: [pause-client: { point: before-release, at: 50ms, for: 0.2x lease, every: 160ms }]
gates:
  - mutual-exclusion == 0
  - lost-update == 0
