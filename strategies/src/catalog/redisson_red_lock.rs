//! `redisson-red-lock`: the locks of several Redisson clients, of which more than half are enough.

use crate::redis::redisson::multi_lock::{Needed, build, entry};
use crate::strategy::Entry;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = entry(
    "redisson-red-lock",
    "RedissonRedLock: Redisson's own idea of Redlock, which looks at no clock (deprecated there)",
    PAGE,
    |block| build(Needed::Majority, block),
);

const PAGE: &str = "\
`redisson-multi-lock` that is content with a majority of its nodes. It is not the algorithm of the Redis documentation, which is `redlock`.

**On the wire.** As `redisson-multi-lock`, but each node is waited for only as long as its share of the patience, and a minority may refuse.
Where a node refuses when a majority is held, those after it are not asked; where none refuses, all are taken. Release: on every node, also on
those that seemed to refuse.

**Follows.** Redisson 4.8.0 (`RedissonRedLock`, deprecated there), held against it command by command: see [fidelity](fidelity.md). What departs from it is said
of `redisson-multi-lock`.

**Does not promise.** What makes Redlock safe by its own lights: there is no allowance for drift, and nobody looks whether the locks are still
good when the last of them is held. A node that is cut off in silence costs every caller its time-outs, one after the other. A node that
restarts without its data forgets the lock: where the grant stood on a bare majority, a second one follows. What else `redisson-multi-lock` does not.
";
