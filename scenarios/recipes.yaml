# Which fault schedule breaks which lock within seconds?
# Each variant is gated on the result that theory predicts: a vulnerable lock must fail in at least nine of ten trials,
# and any other lock in none. To test one lock in eight minutes, add --only '*redis-lua.*'
# Takes about half an hour: lockbench run scenarios/recipes.yaml
name: recipes
seed: 42
strategies:
  - redis-setnx-expire
  - redis-set-nx
  - redis-lua
  - redisson-lock: { lease: { renewed: 600ms } }
workloads:
  - lock-only: { keys: 1, hold: 5ms }
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 300ms, acquire-timeout: 2s }
warmup: 0ms
measure: 2s
trials: 10
variants:
  # Baseline: no fault and no violations.
  no-fault:
    workloads: [lock-only: { keys: 1, hold: 5ms }]
  # The holder pauses beyond its lease and overlaps with the next holder.
  pause:
    faults: [pause-client: { point: after-grant, at: 300ms, for: 2x lease }]
  # The same pause, between the lease check and the write.
  pause-before-write:
    workloads: [seckill: { stock: 100000, work: 5ms }]
    callers: [deadline]
    faults: [pause-client: { point: before-write, at: 300ms, for: 2x lease }]
  # A pause shorter than the lease.
  short-pause:
    faults: [pause-client: { point: after-grant, at: 100ms, for: 0.2x lease, every: 300ms }]
  # A client crashes between SETNX and EXPIRE: the lock never expires.
  crash-window:
    strategies: [redis-setnx-expire]
    load: [closed: { think: 20ms }]
    faults: [kill-client: { point: after-setnx, at: 300ms }]
  # The holder crashes: the lock becomes available only when its lease expires.
  crash:
    faults: [kill-client: { point: after-grant, at: 300ms }]
  # The server restarts without its data. Pub/sub waiters would not notice, so these variants use a short acquire timeout.
  amnesia:
    workloads: [lock-only: { keys: 1, hold: 200ms }]
    lock: { acquire-timeout: 50ms }
    faults: [restart-server: { at: 300ms, every: 330ms }]
  # The server loses the release script: the client reloads it transparently.
  forgotten-script:
    strategies: [redis-lua, redisson-lock: { lease: { renewed: 600ms } }]
    faults: [flush-scripts: { at: 300ms, every: 100ms }]
  # Work outlives the lease and overlaps with the next holder, unless the lease is renewed.
  long-work:
    workloads: [lock-only: { keys: 1, hold: 800ms }]
    lock: { allow-short-lease: true }
  # The late release then deletes the next holder's lock, unless it checks the owner.
  late-release:
    strategies: [redis-setnx-expire, redis-set-nx, redis-lua, redisson-lock: { lease: 200ms }]
    workloads: [lock-only: { keys: 1, hold: 300ms }]
    lock: { lease: 200ms, allow-short-lease: true }
  # The server pauses beyond the lease: a delayed release deletes the next holder's lock.
  freeze:
    strategies: [redis-setnx-expire, redis-set-nx]
    workloads: [lock-only: { keys: 1, hold: 200ms }]
    faults: [pause-server: { at: 300ms, for: 700ms }]
  # Leases cannot be renewed during the pause, so a holder that keeps working overlaps with the next.
  freeze-renewed:
    strategies: [redisson-lock: { lease: { renewed: 300ms } }]
    workloads: [lock-only: { keys: 1, hold: 1500ms }]
    faults: [pause-server: { at: 300ms, for: 700ms }]
  # The same effect from network delay: every acquire takes longer than its lease.
  far-away:
    strategies: [redis-setnx-expire, redis-set-nx, redis-lua, redisson-lock: { lease: 300ms }]
    workloads: [lock-only: { keys: 64, hold: 0ms }]
    faults: [delay: { by: 1.2x lease, way: both, agents: all, at: 300ms, for: 1s }]
  # The reply to SETNX is lost before EXPIRE is sent: the lock is orphaned and never expires.
  lost-grant:
    strategies: [redis-setnx-expire]
    load: [closed: { think: 20ms }]
    clients: { workers: 1 }
    faults: [lost-reply: { command: SETNX, at: 300ms, for: 1x lease }]
  # The same with an atomic acquire: the orphaned lock expires with its lease.
  lost-grant-with-lease:
    strategies: [redis-set-nx, redis-lua]
    workloads: [lock-only: { keys: 1, hold: 50ms }]
    faults: [lost-reply: { command: SET, agents: all, at: 300ms, for: 0.5x lease, every: 500ms }]
  lost-grant-of-a-script:
    strategies: [redisson-lock: { lease: 300ms }]
    workloads: [lock-only: { keys: 1, hold: 50ms }]
    faults: [lost-reply: { command: EVALSHA, agents: all, at: 300ms, for: 0.5x lease, every: 500ms }]
  # The server evicts the lock.
  eviction:
    workloads: [lock-only: { keys: 1, hold: 200ms }]
    lock: { acquire-timeout: 50ms }
    faults: [evict: { policy: volatile-ttl, at: 300ms, every: 330ms }]
  # The server is flushed.
  flush:
    workloads: [lock-only: { keys: 1, hold: 200ms }]
    lock: { acquire-timeout: 50ms }
    faults: [flush-all: { at: 300ms, every: 330ms }]
  # The server is out of memory: explicit errors, and no lock is lost.
  no-memory:
    workloads: [lock-only: { keys: 1, hold: 100ms }]
    faults: [out-of-memory: { at: 200ms, for: 400ms, every: 600ms }]
  # The server clock jumps forward by a minute: all leases expire at once.
  clock-forward:
    workloads: [lock-only: { keys: 1, hold: 200ms }]
    lock: { acquire-timeout: 50ms }
    faults: [clock-jump: { at: 300ms, every: 330ms }]
  # It jumps backward: leases last longer, and mutual exclusion holds.
  clock-back:
    workloads: [lock-only: { keys: 1, hold: 100ms }]
    faults: [clock-jump: { way: backward, by: 10s, at: 300ms, every: 300ms }]
  # A client clock jumps: none of these locks depends on it.
  clock-of-client:
    faults: [clock-jump: { of: client, at: 300ms, every: 100ms }]
  # A partition with connection errors for all clients: no acquire succeeds, and no lock is lost.
  cut-off:
    workloads: [lock-only: { keys: 1, hold: 50ms }]
    faults: [partition: { how: reset, agents: all, at: 200ms, for: 400ms, every: 600ms }]
  # A silent partition: in-flight messages arrive when it heals, after their leases have expired.
  cut-off-silently:
    strategies: [redis-setnx-expire, redis-set-nx, redis-lua]
    faults: [partition: { how: silent, agents: all, at: 300ms, for: 2x lease }]
  # A partitioned holder cannot renew, and overlaps with the next holder once the partition heals.
  cut-off-renewed:
    strategies: [redisson-lock: { lease: { renewed: 300ms } }]
    workloads: [lock-only: { keys: 1, hold: 1500ms }]
    faults: [partition: { how: silent, agents: all, at: 300ms, for: 700ms }]
  # A write passes the lease check, but arrives after another client has acquired the lock.
  late-write:
    strategies: [redis-lua-fenced]
    workloads: [seckill: { stock: 50, work: 30ms }]
    callers: [deadline]
    clients: { workers: 1 }
    lock: { lease: 100ms }
    faults: [delay: { link: register, by: 2x lease, at: 100ms, for: 1x lease, every: 250ms }]
  # The protected resource rejects that write.
  late-write-fenced:
    strategies: [redis-lua-fenced]
    workloads: [seckill: { stock: 50, work: 30ms }]
    callers: [deadline]
    guards: [fence]
    clients: { workers: 1 }
    lock: { lease: 100ms }
    faults: [delay: { link: register, by: 2x lease, at: 100ms, for: 1x lease, every: 250ms }]
  # The release notification is lost: the waiter sleeps until the observed TTL elapses.
  deaf-waiter:
    strategies: [redisson-lock]
    workloads: [lock-only: { keys: 1, hold: 300ms }]
    load: [closed: { think: 20s }]
    clients: { workers: 1 }
    lock: { lease: 1500ms }
    faults: [drop-subscriptions: { agents: all, at: 50ms, for: 500ms }]
gates:
  - violations == 0 where variant == no-fault
  - mutual-exclusion.trials >= 9 where variant == pause
  - stale-write-accepted.trials >= 9 where variant == pause-before-write
  - mutual-exclusion == 0 where variant == short-pause
  - leak.trials >= 9 where variant == crash-window
  - mutual-exclusion == 0 where variant == crash
  - mutual-exclusion.trials >= 9 where variant == amnesia
  - violations == 0 where variant == forgotten-script
  - mutual-exclusion.trials >= 9 where variant == long-work and strategy == redis-setnx-expire
  - mutual-exclusion.trials >= 9 where variant == long-work and strategy == redis-set-nx
  - mutual-exclusion.trials >= 9 where variant == long-work and strategy == redis-lua
  - mutual-exclusion == 0 where variant == long-work and strategy == redisson-lock
  - non-owner-release.trials >= 9 where variant == late-release and strategy == redis-setnx-expire
  - non-owner-release.trials >= 9 where variant == late-release and strategy == redis-set-nx
  - non-owner-release == 0 where variant == late-release and strategy == redis-lua
  - non-owner-release == 0 where variant == late-release and strategy == redisson-lock
  - mutual-exclusion.trials >= 9 where variant == late-release
  - violations.trials >= 9 where variant == freeze
  - mutual-exclusion.trials >= 9 where variant == freeze-renewed
  - grant-born-dead.trials >= 9 where variant == far-away
  - leak.trials >= 9 where variant == lost-grant
  - leak == 0 where variant == lost-grant-with-lease
  - leak == 0 where variant == lost-grant-of-a-script
  - mutual-exclusion.trials >= 9 where variant == eviction
  - mutual-exclusion.trials >= 9 where variant == flush
  - mutual-exclusion == 0 where variant == no-memory
  - mutual-exclusion.trials >= 9 where variant == clock-forward
  - mutual-exclusion == 0 where variant == clock-back
  - mutual-exclusion == 0 where variant == clock-of-client
  - mutual-exclusion == 0 where variant == cut-off
  # Here the order in which delayed messages arrive decides, so not every trial fails.
  - violations.trials >= 1 where variant == cut-off-silently and strategy == redis-set-nx
  - mutual-exclusion == 0 where variant == cut-off-silently and strategy == redis-lua
  - mutual-exclusion.trials >= 9 where variant == cut-off-renewed
  - stale-write-accepted.trials >= 9 where variant == late-write
  - stale-write-accepted == 0 where variant == late-write-fenced
  - hand-over.max >= 800ms where variant == deaf-waiter
