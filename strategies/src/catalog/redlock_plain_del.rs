//! `redlock-plain-del`: a RedLock that deletes other clients' keys after a failed attempt.

use crate::redis::redlock::recipe::{Recipe, Rollback};
use crate::redis::redlock::{BASE, build};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redlock-plain-del",
    summary: "redlock that deletes other clients' keys after a failed attempt",
    page: PAGE,
    build: |block| build(block, PLAIN_DEL),
    ..BASE
};

const PLAIN_DEL: Recipe = Recipe { rollback: Rollback::AnyKey, ..Recipe::CORRECT };

const PAGE: &str = "\
A negative control: RedLock that \"sends `DEL` to all nodes\" after a failed attempt, as some articles describe it.

**On the wire.** As in `redlock`, but a failed attempt sends `DEL key` to every node without an owner check. Release and
extend do check the owner.

**Based on.** A literal reading of the step \"on failure delete on all nodes\".

**Limitations.** No mutual exclusion under contention: the losing client deletes the holder's keys. Any contention must show
violations.
";
