//! `redisson-lock`: the reentrant lock of Redisson, with its watchdog and its messages.

use crate::calibration::Calibration;
use crate::options;
use crate::redis::redisson::hash_lock::COMMANDS;
use crate::redis::redisson::options::RedissonOptions;
use crate::redis::redisson::plain_lock::PlainLock;
use crate::redis::redisson::strategy::{CLAIMS, RedissonStrategy};
use crate::strategy::{BackendKind, Entry, Role};

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "redisson-lock",
    summary: "RLock of Redisson: its holder may take it again, renewed by a watchdog, waiters woken by a message",
    page: PAGE,
    role: Role::Lock,
    claims: CLAIMS,
    renews: true,
    needs: &[BackendKind::Redis],
    commands: |_| &COMMANDS,
    one_process: false,
    calibration: Some(Calibration {
        original: "Redisson 4.8.0",
        own_locks: 3.1,
        one_lock: 2.7,
        measured: "2026-12-17, 2 shared cores",
    }),
    schema: options::schema::<RedissonOptions>,
    build: |block| RedissonStrategy::build(PlainLock::new(), block),
};

const PAGE: &str = "\
The lock of Redisson, command for command: a hash of its owner and how often he holds it.

**On the wire.** Acquire: `EVALSHA` of a script that counts the owner up and sets the time to live, or answers how long the
lock is taken for (1 round trip). If it is taken and there is patience: `SUBSCRIBE redisson_lock__channel:{key}` on the
connection for messages, unless another worker of the instance waits there already; the script once more; then sleep
until a message comes or the lease that was seen has run out, and so on; `UNSUBSCRIBE` when the last waiter of the instance
has left. Without patience there is one try and no subscription. Release: `EVALSHA` of a script that counts down and, at the
last hold, deletes the hash, publishes `0` and leaves its answer under a latch key for 16 to 20 s (1 round trip); `DEL` of
the latch follows, for which nobody waits. First use of a script: `EVALSHA`, `SCRIPT LOAD`, `EVALSHA` (3 round trips).

**Leases.** A fixed lease is never renewed: the watchdog belongs to leases `{ renewed: 30s }`. Its tick is one for all locks
of an instance, every third of that time, with one script for up to 100 locks; so the first renewal of a lock comes
between at once and a third of its lease after the grant. A holder can be told that its lock is gone: when a tick finds it so, and when
the last renewal that succeeded is a whole lease ago. The original keeps both to itself.

**Who is woken.** A message wakes one waiter of each instance that has any. Nobody stands in a queue: whoever asks first
after the release gets the lock.

**With replicas** (`backend: redis-replicated` or `redis-cluster`). Each script is followed by a `WAIT` for all replicas in the same flush, for at most `slaves-sync-timeout`;
one of them is enough. If none has it, the lock is given back and asked for again, up to `retry-attempts` times with `retry-delay` in between. A master that
is known to have no replicas is not waited for: so a failover loses what was granted after the last one had gone.

**Retries.** A command that is rejected with `TRYAGAIN`, `LOADING`, `CLUSTERDOWN`, `MASTERDOWN`, `READONLY`, `BUSY` or `NOREPLICAS` is sent again after
`retry-delay`, up to `retry-attempts` times, even past the acquire timeout.

**Follows.** Redisson 4.8.0 (`RedissonLock`) with one server, held against it command by command: see
[fidelity](fidelity.md). A renewed lease has one length for all locks of an instance, as the original's `lockWatchdogTimeout`.

**Differs on purpose.**

- Each worker has a connection for its commands; the workers of the original share up to 64, as with `connections: { pool: 64 }`. All channels of an
  instance share one connection; the original opens another for every five, up to 50, and listens to no more than these carry, as here.
- What takes a lock or gives it back is not sent again because its answer is late. With replicas the original does that, and one try may count as two holds.
- Where a worker stops waiting for an answer, the original may renew a lock that nobody knows of; here it ends with its lease.
- A renewal that fails stops none of the others (one that is not answered delays them), and a key that is no lock any more counts as a lock that is gone; the original leaves out the rest of its tick.
- Behind a sharding proxy, both renew slot by slot. Redisson detects the proxy at start-up by reading the keys `test1` and `test2`. This client touches
  no key outside the run: it switches at the first `CROSSSLOT` reply and repeats that renewal at once.
- There is one timer for renewals. The original starts another whenever an instance holds a lock again after none, and each renews all: after 200 such turns
  it was seen to renew 200 times as often.
- In a Cluster the message of a release passes over all nodes, as with `shardedSubscriptionMode: OFF`; the original finds out by itself whether it can keep it to
  those that have the slot, as it can from Redis 7 on.

**Does not promise.** With a fixed lease, work that outlives it overlaps with the next holder. With a renewed one, a process
that is paused for longer than the lease learns of its loss when it goes on, and a holder that hangs keeps the lock for ever. A
message is sent once: a waiter that misses it sleeps until the lease that it saw would have ended. An acquire whose answer was lost may count
as a hold: who asks again and then gives back once leaves the lock taken until its lease ends. An asynchronous replica
may not know the lock when it is promoted. Waiters are served in no order.
";
