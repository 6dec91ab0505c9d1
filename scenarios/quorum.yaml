# Is RedLock safe with a bare majority?
# Two of five servers are partitioned during the acquire, then reconnect. If one of the other three loses the lock or
# its clock jumps, a second client also gets a majority. The comparison without a partition has no gate: competing
# clients split the vote, so the holder sometimes has only three or four servers, and losing one can be enough. Each
# variant runs ten trials.
# Takes about five minutes: lockbench run scenarios/quorum.yaml
name: quorum
seed: 42
strategies: [redlock]
workloads:
  - lock-only: { keys: 1, hold: 2s }
clients: { agents: 2, instances: 2, workers: 1 }
# The first holder cannot release on the partitioned servers, so its lease must expire before the fault is injected.
lock: { lease: 2600ms, acquire-timeout: 5s }
warmup: 0ms
measure: 5s
trials: 10
variants:
  # The clock jumps by a minute on one server that holds the lock.
  clock:
    faults: [[partition: &cut { nodes: minority, which: last, agents: all, how: reset, at: 100ms, for: 2900ms }, clock-jump: { which: first, at: 3200ms }]]
  # One server that holds the lock restarts without it.
  amnesia:
    faults: [[partition: *cut, restart-server: { which: first, at: 3200ms }]]
  # As above, with all five servers reachable.
  clock-of-five:
    faults: [clock-jump: { which: first, at: 3200ms }]
  amnesia-of-five:
    faults: [restart-server: { which: first, at: 3200ms }]
  # Three servers pause during an acquire: failed attempts leave no keys that outlive a lease.
  ghosts:
    workloads: [lock-only: { keys: 1, hold: 200ms }]
    clients: { workers: 2 }
    lock: { lease: 500ms }
    faults: [pause-server: { nodes: majority, at: 500ms, for: 1s, every: 1400ms }]
gates:
  - mutual-exclusion.trials >= 9 where variant == clock
  - mutual-exclusion.trials >= 9 where variant == amnesia
  # The pause, plus one lease, plus one attempt.
  - recovery.max <= 1800ms where variant == ghosts
