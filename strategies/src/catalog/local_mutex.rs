//! `local-mutex`: a lock in the memory of each application instance.

use super::control_in_process::InProcess;
use crate::entry_base::BASE;
use crate::options::{self, NoOptions};
use crate::strategy::{Claims, Entry};

pub(super) const ENTRY: Entry = Entry {
    name: "local-mutex",
    summary: "a mutex in each instance, like synchronized; fails with two instances",
    page: PAGE,
    claims: Claims { mutual_exclusion: true, no_leak: true, ..Claims::NONE },
    renews: true,
    build: |block| {
        options::read::<NoOptions>(block)?;
        Ok(Box::new(InProcess { local: true }))
    },
    ..BASE
};

const PAGE: &str = "\
One in-memory lock per key in each application instance, like `synchronized` on an interned key or a map of `ReentrantLock`s.
It is valid with `clients: { instances: 1 }`, and violated as soon as two instances use the same key. It also has shared and
semaphore modes, can be re-entered and never expires, so any lease policy is accepted.

**On the wire.** Nothing.

**Limitations.** No exclusion between instances, including the old and the new one during a rolling deployment. No fencing
tokens.
";
