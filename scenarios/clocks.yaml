# Which locks fail when a server or client clock jumps?
# Each variant runs ten trials and is gated on the result that theory predicts. Added latency of 1 or 40 ms lets clocks
# jump during an acquire.
# Takes about three minutes: lockbench run scenarios/clocks.yaml
name: clocks
seed: 42
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 1, hold: 300ms }
clients: { agents: 2, instances: 2, workers: 1 }
lock: { lease: 1s, acquire-timeout: 3s }
network: { rtt: 40ms }
warmup: 0ms
measure: 3s
trials: 10
variants:
  # Redis expires keys by the wall clock: all leases expire at once, unnoticed by their holders.
  server-forward:
    faults: [clock-jump: { at: 500ms, by: 1m }]
  # A backward jump extends every lease: mutual exclusion holds, but recovery from a crashed holder takes longer.
  server-backward:
    faults: [clock-jump: { at: 500ms, by: 1m, way: backward }]
  # A client clock jump does not affect a lock that never reads that clock.
  client:
    faults: [clock-jump: { of: client, at: 500ms, by: 1m, way: backward, every: 150ms }]
  # A client that uses the wall clock trusts a lease that expired while it was paused.
  redlock-wall-clock: &redlock
    strategies: [redlock-wall-clock]
    workloads: [seckill: { stock: 100000, work: 50ms }]
    callers: [deadline]
    lock: { lease: 300ms }
    faults:
      - - clock-jump: { of: client, way: backward, by: 1m, at: 100ms, every: 25ms }
        - pause-client: { point: after-grant, at: 500ms, for: 2x lease, every: 800ms }
  # A client that uses the monotonic clock detects the expiry and does not write.
  redlock-monotonic-clock:
    <<: *redlock
    strategies: [redlock]
gates:
  - mutual-exclusion.trials >= 9 where variant == server-forward
  - mutual-exclusion == 0 where variant == server-backward
  - mutual-exclusion == 0 where variant == client
  - mutual-exclusion.trials >= 9 where variant == redlock-wall-clock
  - mutual-exclusion == 0 where variant == redlock-monotonic-clock
