//! `redlock-wall-clock`: a RedLock that measures elapsed time with the wall clock.

use crate::redis::redlock::recipe::{Clock, Recipe};
use crate::redis::redlock::{BASE, build};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redlock-wall-clock",
    summary: "redlock that measures elapsed time with the wall clock",
    page: PAGE,
    build: |block| build(block, WALL_CLOCK),
    ..BASE
};

const WALL_CLOCK: Recipe = Recipe { clock: Clock::Wall, ..Recipe::CORRECT };

const PAGE: &str = "\
A negative control: RedLock that computes validity from the wall clock, as some libraries do.

**On the wire.** As in `redlock`.

**Based on.** node-redlock (5.0.0-beta.2, `Date.now()`), for the clock only.

**Limitations.** No guarantees if the client's clock jumps during an acquire. After a backward jump, it assumes that no time
has passed and overestimates its lease; after a forward jump, it releases a valid lock. Without clock jumps it behaves like
`redlock`.
";
