//! `redlock-sketch`: a RedLock from an article that uses the node timeout as the key's TTL.

use crate::redis::redlock::recipe::{KeyTtl, Recipe};
use crate::redis::redlock::{BASE, build};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redlock-sketch",
    summary: "redlock as sketched in one article: uses the node timeout as the key TTL",
    page: PAGE,
    build: |block| build(block, SKETCH),
    ..BASE
};

const SKETCH: Recipe = Recipe { key_ttl: KeyTtl::NodeTimeout, ..Recipe::CORRECT };

const PAGE: &str = "\
A negative control: RedLock that passes the node timeout to `SET` instead of the lease.

**On the wire.** As in `redlock`, but the TTL in `SET key owner NX PX` is `node-timeout` (50 ms).

**Based on.** A sketch in an article, for this one mistake.

**Limitations.** Mutual exclusion lasts only for `node-timeout`. The holder relies on its full lease, but the keys expire
after 50 ms and the next client acquires the lock. Any longer work must show violations.
";
