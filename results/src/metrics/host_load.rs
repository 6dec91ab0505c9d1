//! What each host of a distributed run contributed.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The load of one host. Over several trials, `seconds`, `scheduled`, `operations` and
/// `acquisitions` are summed, `clock_offset_us` is the first trial's, and the rest is the worst
/// case or the maximum.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct HostLoad {
    /// The number of its workers.
    pub(crate) workers: u64,
    /// The length of the measurement windows in which it took part.
    pub(crate) seconds: f64,
    /// The number of operations scheduled for it; `null` for closed-loop load.
    pub(crate) scheduled: Option<u64>,
    /// Operations that it offered.
    pub(crate) operations: u64,
    /// Its acquisitions, as counted for throughput.
    pub(crate) acquisitions: u64,
    /// Its CPU utilisation.
    pub(crate) cpu_percent: Option<u64>,
    /// Whether the host's CPUs or one of its load-generating processes were saturated, or the host
    /// fell behind the schedule of operations.
    pub(crate) saturated: bool,
    /// How much later than planned it is estimated to have started, in microseconds.
    pub(crate) start_skew_us: Option<f64>,
    /// The offset of its monotonic clock from the controller's in the first trial, in microseconds;
    /// positive if it is ahead.
    pub(crate) clock_offset_us: Option<f64>,
    /// The largest possible error of its timestamps after conversion to the controller's clock, in
    /// microseconds; `null` if it has no bound.
    pub(crate) clock_error_us: Option<f64>,
    /// Whether its results are missing for any trial.
    pub(crate) lost: bool,
}

/// The hosts of several trials, by name.
pub(crate) fn merge<'a>(
    trials: impl Iterator<Item = &'a BTreeMap<String, HostLoad>>,
) -> BTreeMap<String, HostLoad> {
    let worst = |one: Option<f64>, other| {
        one.zip(other)
            .map(|(one, other): (f64, f64)| if one.abs() < other.abs() { other } else { one })
    };
    let mut all = BTreeMap::new();
    for (name, more) in trials.flatten() {
        let add = |sum: &mut HostLoad| {
            sum.workers = sum.workers.max(more.workers);
            sum.seconds += more.seconds;
            sum.scheduled =
                sum.scheduled.zip(more.scheduled).map(|(sum, more)| sum.saturating_add(more));
            sum.operations = sum.operations.saturating_add(more.operations);
            sum.acquisitions = sum.acquisitions.saturating_add(more.acquisitions);
            sum.cpu_percent = sum.cpu_percent.max(more.cpu_percent);
            sum.saturated |= more.saturated;
            sum.start_skew_us = worst(sum.start_skew_us, more.start_skew_us);
            sum.clock_error_us = worst(sum.clock_error_us, more.clock_error_us);
            sum.lost |= more.lost;
        };
        all.entry(name.clone()).and_modify(add).or_insert_with(|| more.clone());
    }
    all
}
