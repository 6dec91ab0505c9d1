//! `redisson-lock`: Redisson's re-entrant lock, with watchdog renewal and pub/sub wake-ups.

use crate::calibration::Calibration;
use crate::redis::redisson::plain_lock::PlainLock;
use crate::redis::redisson::strategy::{BASE, CLAIMS, RedissonStrategy};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redisson-lock",
    summary: "Redisson's RLock: re-entrant, with watchdog renewal and pub/sub wake-ups",
    page: PAGE,
    claims: CLAIMS,
    calibration: Some(Calibration {
        original: "Redisson 4.8.0",
        own_locks: 3.1,
        one_lock: 2.7,
        measured: "2026-12-17, 2 shared cores",
    }),
    build: |block| RedissonStrategy::build(PlainLock::new(), block),
    ..BASE
};

const PAGE: &str = "\
Redisson's lock, command for command: a hash that maps the owner to its hold count.

**On the wire.** Acquire: `EVALSHA` of a script that increments the hold count and sets the TTL, or returns the current
holder's remaining TTL (1 round trip). A waiter sends `SUBSCRIBE redisson_lock__channel:{key}` on the pub/sub connection,
unless its instance is already subscribed. It then retries, sleeps until notified or until the observed TTL elapses, and
repeats. The instance's last waiter sends `UNSUBSCRIBE`. An acquire timeout of 0 makes one attempt without subscribing.
Release: `EVALSHA` of a script that decrements the count and, on the last hold, deletes the hash and publishes `0`; it keeps
its result in a latch key for 16 to 20 s (1 round trip). An asynchronous `DEL` of the latch follows. The first use of a
script takes 3 round trips: `EVALSHA`, `SCRIPT LOAD`, `EVALSHA`.

**Leases.** A fixed lease is never renewed; the watchdog runs only for leases such as `{ renewed: 30s }`. One timer per
instance fires every third of the lease and renews up to 100 locks per script, so the first renewal comes within a third of
the lease. Unlike upstream, this client reports a lost lock to its holder: when a renewal finds it missing, or when no
renewal has succeeded for a whole lease.

**Wake-ups.** A notification wakes one waiter per instance. There is no queue: the first attempt after the release wins.

**With replicas** (`backend: redis-replicated` or `redis-cluster`). Each script is pipelined with a `WAIT` for all replicas,
limited by `slaves-sync-timeout`; one acknowledgement is enough. With none, the client releases the lock and retries up to
`retry-attempts` times, `retry-delay` apart. An instance counts the replicas once, and again only after a `WAIT` returns
another number. Once it has counted none it never waits again, even after replicas return, so any later failover can lose its
locks.

**Failover.** Every second, an instance asks a random Sentinel for the master, or without Sentinels asks the other servers for
their role. Until that names another master, all its connections lead to the old one. They then move, with their subscriptions.

**Retries.** A command that is rejected with `TRYAGAIN`, `LOADING`, `CLUSTERDOWN`, `MASTERDOWN`, `READONLY`, `BUSY` or
`NOREPLICAS` is resent after `retry-delay`, up to `retry-attempts` times, even past the acquire timeout. With replicas, so
is one that cannot be sent or gets no reply. One acquire may then count as two holds, so that its release leaves the lock held.

**Based on.** Redisson 4.8.0 (`RedissonLock`), verified command by command and under faults (see [fidelity](fidelity.md)).
All renewed leases of an instance have the same length, like upstream's `lockWatchdogTimeout`.

**Intentional differences.**

- Each worker has its own command connection; upstream shares up to 64, like `connections: { pool: 64 }`. All channels of an
  instance share one connection; upstream opens one per five channels, up to 50. The resulting subscription limit is the
  same.
- Without replicas, a command fails at once if no connection can be opened. Upstream retries it.
- If an acquire is cancelled before its reply, upstream may keep renewing the orphaned lock. Here it expires with its lease.
- A failed renewal does not stop the others (an unanswered one delays them), and a key that is no longer a lock counts as
  lost. Upstream skips the rest of that renewal round.
- Behind a sharding proxy, both renew slot by slot. Redisson detects the proxy at start-up by reading the keys `test1` and
  `test2`. This client touches no key outside the run: it switches at the first `CROSSSLOT` reply and repeats that renewal
  immediately.
- There is one renewal timer. Upstream starts another each time an instance goes from no locks to one, and each timer renews
  all locks, so renewals multiply (measured in [fidelity](fidelity.md#differences-from-upstream)).
- In Redis Cluster, release notifications are broadcast to all nodes, as with `shardedSubscriptionMode: OFF`. Upstream
  detects and uses sharded pub/sub (Redis 7 or newer).

**Limitations.** Work that outlives a fixed lease overlaps with the next holder. With a renewed lease, a process paused
beyond the lease learns of the loss only when it resumes, and a hung holder keeps the lock forever. A waiter that misses the
single notification sleeps until the observed TTL elapses. An acquire whose reply was lost may count as a hold, so retrying
and then releasing once leaves the lock held until it expires. A promoted asynchronous replica may not have the lock. No
fairness.
";
