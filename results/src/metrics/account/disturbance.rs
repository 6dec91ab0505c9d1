//! The events that held requests up for a while, and the delay that they caused.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A kind of event that stops requests, and leaves a backlog.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Disturbance {
    /// The lock server answered neither clients nor pings.
    Freeze,
    /// The lock server answered pings, but no client that was known to run.
    WriteFreeze,
    /// The server of the protected resource answered neither clients nor pings.
    StoreFreeze,
    /// One driver answered nothing, while its server answered pings.
    Pause,
    /// All drivers answered nothing at the same time, while their server answered pings.
    Silence,
    /// A key rejected attempts although no client held it.
    Leftover,
    /// A holder waited for a second lock, in a trial with deadlocks.
    Deadlock,
    /// The work of one holder took longer than the SLO allows.
    LongHold,
}

/// The events of one kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Occurrences {
    /// Their number in the trial that had the most.
    pub count: u64,
    /// Their median length in that trial.
    pub length_us: f64,
    /// The time from one to the next in that trial; `null` unless that is regular.
    pub interval_us: Option<f64>,
    /// The delay that they and their backlogs caused, summed over the requests that explain the
    /// result.
    pub(crate) delay_us: f64,
}

pub(crate) type Disturbances = BTreeMap<Disturbance, Occurrences>;

/// Combines the events of several trials.
pub(super) fn merge<'a>(all: impl Iterator<Item = &'a Disturbances>) -> Disturbances {
    let mut merged = Disturbances::new();
    for (kind, more) in all.flatten() {
        let known = merged.entry(*kind).or_default();
        let delay_us = known.delay_us + more.delay_us;
        let most = if more.count > known.count { *more } else { *known };
        *known = Occurrences { delay_us, ..most };
    }
    merged
}
