//! `redlock-sketch`: the Redlock of an article that mixes up two times.

use crate::redis::redlock::recipe::{KeysLive, Recipe};
use crate::redis::redlock::{build, entry};
use crate::strategy::Entry;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = entry(
    "redlock-sketch",
    "redlock as one article sketches it: the keys live as long as a node may take to answer",
    PAGE,
    |block| build(block, SKETCH),
);

const SKETCH: Recipe = Recipe { keys_live: KeysLive::NodeTimeout, ..Recipe::RIGHT };

const PAGE: &str = "\
A negative control: RedLock as an article sketches it, which hands the time-out of a node to `SET` for a lease.

**On the wire.** As `redlock`, but `SET key owner NX PX` carries `node-timeout` (50 ms) and not the lease.

**Follows.** A sketch in an article, in this one mistake.

**Does not promise.** Exclusion for longer than `node-timeout`: the holder believes in its lease (say, one second), the nodes
forget it after 50 ms, and the next caller is granted the lock. Any work longer than that must be found violated.
";
