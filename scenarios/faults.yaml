# How do Redis locks behave under client and server faults?
# Clients pause (within or beyond the lease), crash or are starved of CPU. The server pauses, restarts without its data,
# crashes, is flushed or runs out of memory. Each injection is verified, and `recovery` reports how long the lock was
# unavailable. Violations are expected, so only cells without a fault have a gate.
# Takes about four minutes: lockbench run scenarios/faults.yaml
name: faults
seed: 42
workloads:
  - lock-only: { keys: 1, hold: 100ms }
load:
  - closed: { think: 20ms }
clients: { agents: 2, instances: 2, workers: 4 }
lock: { lease: 300ms, acquire-timeout: 2s }
warmup: 200ms
measure: 4s
trials: 2
variants:
  # Native locks with fixed leases, much longer than the work.
  fixed:
    strategies: [redis-setnx-expire, redis-lua]
    faults:
      - none
      - pause-client: { at: 500ms, for: 2x lease, every: 1500ms, point: after-grant }
      - pause-client: { at: 500ms, for: 0.3x lease, every: 500ms, point: after-grant }
      - kill-client: { at: 1s, point: after-grant }
      - pause-server: { at: 500ms, for: 0.1x lease, every: 250ms }
      - restart-server: { at: 500ms, every: 500ms }
      - flush-all: { at: 500ms, every: 500ms }
      - evict: { at: 500ms, every: 500ms }
      - out-of-memory: { at: 500ms, for: 2x lease, every: 1500ms }
  # An outage longer than the lease affects only holders that are still working afterwards: those with renewed leases.
  renewed:
    strategies: [redisson-lock]
    workloads: [lock-only: { keys: 1, hold: 1500ms }]
    lock: { lease: { renewed: 300ms } }
    faults:
      - none
      - pause-server: { at: 500ms, for: 0.3x lease, every: 500ms }
      - pause-server: { at: 500ms, for: 1.5x lease, every: 1s }
      - kill-server: { at: 500ms, for: 1x lease, every: 1s }
      - slow-client: { at: 200ms, for: 400ms, every: 500ms }
