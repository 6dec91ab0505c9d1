//! Quorum locks that report success without a valid quorum.

use crate::mutants::mutant::Mutant;
use crate::redis::redlock::recipe::{LateMajority, Quorum, Recipe};
use crate::redis::redlock::{build, entry};

const PAGE: &str = "A deliberately broken lock, used only by `lockbench selftest`.";

pub(super) static TWO_OF_FIVE: Mutant = Mutant {
    entry: entry("mutant-two-of-five", "accepts two of five nodes as a quorum", PAGE, |block| {
        build(block, Recipe { quorum: Quorum::Two, ..Recipe::CORRECT })
    }),
    shows: "mutual-exclusion",
};

pub(super) static NEVER_LATE: Mutant = Mutant {
    entry: entry(
        "mutant-never-late",
        "ignores the time spent acquiring the nodes",
        PAGE,
        |block| build(block, Recipe { late_majority: LateMajority::Granted, ..Recipe::CORRECT }),
    ),
    shows: "grant-born-dead",
};
