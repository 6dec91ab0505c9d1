//! Quorum locks that report success without a valid quorum.

use crate::mutants::mutant::{Mutant, PAGE};
use crate::redis::redlock::recipe::{LateMajority, Quorum, Recipe};
use crate::redis::redlock::{BASE, build};
use crate::strategy::Entry;

pub(super) static TWO_OF_FIVE: Mutant = Mutant {
    entry: Entry {
        name: "mutant-two-of-five",
        summary: "accepts two of five nodes as a quorum",
        page: PAGE,
        build: |block| build(block, Recipe { quorum: Quorum::Two, ..Recipe::CORRECT }),
        ..BASE
    },
    shows: "mutual-exclusion",
};

pub(super) static NEVER_LATE: Mutant = Mutant {
    entry: Entry {
        name: "mutant-never-late",
        summary: "ignores the time spent acquiring the nodes",
        page: PAGE,
        build: |block| {
            build(block, Recipe { late_majority: LateMajority::Granted, ..Recipe::CORRECT })
        },
        ..BASE
    },
    shows: "grant-born-dead",
};
