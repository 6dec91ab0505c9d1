//! `redisson-red-lock`: acquires a Redisson lock on a majority of several servers.

use crate::redis::redisson::multi_lock::{BASE, Needed, build};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redisson-red-lock",
    summary: "RedissonRedLock: Redisson's deprecated Redlock variant, without a validity check",
    page: PAGE,
    build: |block| build(Needed::Majority, block),
    ..BASE
};

const PAGE: &str = "\
`redisson-multi-lock` that needs only a majority of its nodes. For the algorithm in the Redis documentation, see `redlock`.

**On the wire.** As in `redisson-multi-lock`, but each node gets only its share of the acquire timeout, and a minority may
fail. If a node fails once a majority is held, the remaining nodes are skipped; if none fails, all are locked. Release goes
to every node, including those that appeared to fail.

**Based on.** Redisson 4.8.0 (`RedissonRedLock`, deprecated upstream), verified command by command (see
[fidelity](fidelity.md)). See `redisson-multi-lock` for the differences.

**Limitations.** It lacks Redlock's safeguards: there is no drift allowance, and no validity check after the last node is
locked. A silently partitioned node makes every client wait through its timeouts in sequence. If a node of a bare majority
restarts without its data, a second client can acquire the lock. See `redisson-multi-lock` for the other limitations.
";
