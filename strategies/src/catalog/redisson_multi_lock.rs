//! `redisson-multi-lock`: acquires a Redisson lock on each of several servers.

use crate::redis::redisson::multi_lock::{BASE, Needed, build};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redisson-multi-lock",
    summary: "RedissonMultiLock: locks all of several independent servers, sequentially",
    page: PAGE,
    build: |block| build(Needed::All, block),
    ..BASE
};

const PAGE: &str = "\
Acquires `redisson-lock` on several independent servers in sequence, and succeeds only with all of them. Redisson recommends
it in place of `RedissonRedLock`.

**On the wire.** Acquire: as in `redisson-lock`, including pub/sub waits, on each node in turn (1 round trip per node). A
fixed lease is first set to twice the acquire timeout; once all nodes are locked, a script sets the real lease (another round
trip per node). If a node cannot be locked, the client releases the others and starts over until the acquire timeout.
Release: as in `redisson-lock`, on each node in turn. An instance has one Redisson client per node, each with its own
watchdog and subscriptions.

**Based on.** Redisson 4.8.0 (`RedissonMultiLock`), verified command by command (see [fidelity](fidelity.md)). If a node does
not reply to a release, upstream leaves the remaining nodes locked; this client releases them. Releasing a nested hold resets
the TTL to the lease; upstream sets twice the acquire timeout. See `redisson-lock` for the other differences.

**Limitations.** One failed node blocks all clients. A client that crashes while acquiring leaves nodes locked for twice its
acquire timeout. There is no check that the first lock is still valid when the last is acquired. Work that outlives a fixed
lease overlaps with the next holder. No fairness or fencing tokens.
";
