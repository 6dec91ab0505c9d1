//! `redlock-wall-clock`: a Redlock that times itself by the time of day.

use crate::redis::redlock::recipe::{Recipe, Watch};
use crate::redis::redlock::{build, entry};
use crate::strategy::Entry;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = entry(
    "redlock-wall-clock",
    "redlock that measures how long a try took by the time of day",
    PAGE,
    |block| build(block, WALL_CLOCK),
);

const WALL_CLOCK: Recipe = Recipe { watch: Watch::Wall, ..Recipe::RIGHT };

const PAGE: &str = "\
A negative control: RedLock that computes its validity from the time of day, as libraries do.

**On the wire.** As `redlock`.

**Follows.** node-redlock (5.0.0-beta.2, `Date.now()`) in its clock, and in nothing else.

**Does not promise.** Anything when the client's clock is set while it asks the nodes. Set back, it believes that no time has
passed and that its lease lasts longer than the keys do; set forward, it gives back what it was granted. While nobody sets
the clock it is as good as `redlock`.
";
