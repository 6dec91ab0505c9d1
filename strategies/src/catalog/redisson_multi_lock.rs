//! `redisson-multi-lock`: the locks of several Redisson clients, held together.

use crate::redis::redisson::multi_lock::{Needed, build, entry};
use crate::strategy::Entry;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = entry(
    "redisson-multi-lock",
    "RedissonMultiLock: a lock on every one of several independent servers, taken in turn",
    PAGE,
    |block| build(Needed::All, block),
);

const PAGE: &str = "\
`redisson-lock` on each of several independent servers, taken one after the other; held by who has all of them. Redisson recommends it in
place of its `RedissonRedLock`.

**On the wire.** Acquire: on one node after the other what `redisson-lock` does, waiting for messages included (1 round trip per node). While it
asks, a fixed lease is twice the patience; when all locks are held, a script on each node in turn sets the real one (another round trip per node).
If a node cannot be had, those that are held are given back, and it begins anew with the first until patience ends. Release: as
`redisson-lock`, on one node after the other. An instance is one Redisson client for each node, with its own watchdog and its own messages.

**Follows.** Redisson 4.8.0 (`RedissonMultiLock`), held against it command by command: see [fidelity](fidelity.md). Departs from it where one node does not answer a release: the
original leaves the nodes after it locked, here they are asked too. An inner hold that is given back sets the real lease again; the original
sets twice the patience. What departs in each of its clients is said of `redisson-lock`.

**Does not promise.** To work without one of its nodes: it needs every one, and a dead one stops everybody. A client that dies while it asks
leaves locks behind for twice its patience. Nobody looks whether the first of the locks is still held when the last one is. With a fixed lease,
work that outlives it overlaps with the next holder. No order among waiters, no tokens.
";
