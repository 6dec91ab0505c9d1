//! `redlock-plain-del`: a Redlock that cleans up after others.

use crate::redis::redlock::recipe::{Recipe, TakingBack};
use crate::redis::redlock::{build, entry};
use crate::strategy::Entry;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = entry(
    "redlock-plain-del",
    "redlock that deletes the key of whoever holds it after a try in vain",
    PAGE,
    |block| build(block, PLAIN_DEL),
);

const PLAIN_DEL: Recipe = Recipe { taking_back: TakingBack::Anybodys, ..Recipe::RIGHT };

const PAGE: &str = "\
A negative control: RedLock whose loser \"sends `DEL` to all nodes\", as articles put it.

**On the wire.** As `redlock`, but after a try in vain every node is sent `DEL key`, which asks for no owner. Release and extend
compare the owner, as they should.

**Follows.** The step \"on failure delete on all nodes\" of articles, taken at its word.

**Does not promise.** Exclusion as soon as two callers want the lock: the one that is denied deletes the keys of the one that was
granted it. Any contention must be found violated.
";
