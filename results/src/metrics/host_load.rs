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
    pub seconds: f64,
    /// The number of operations scheduled for it; `null` for closed-loop load.
    pub(crate) scheduled: Option<u64>,
    /// Operations that it offered.
    pub operations: u64,
    /// Its acquisitions, as counted for throughput.
    pub acquisitions: u64,
    /// Its CPU utilisation.
    pub cpu_percent: Option<u64>,
    /// Whether the host's CPUs or one of its load-generating processes were saturated, or the host
    /// fell behind the schedule of operations.
    pub saturated: bool,
    /// How much later than planned it is estimated to have started, in microseconds.
    pub start_skew_us: Option<f64>,
    /// The offset of its monotonic clock from the controller's in the first trial, in microseconds;
    /// positive if it is ahead.
    pub(crate) clock_offset_us: Option<f64>,
    /// The largest possible error of its timestamps after conversion to the controller's clock, in
    /// microseconds; `null` if it has no bound.
    pub clock_error_us: Option<f64>,
    /// Whether its results are missing for any trial.
    pub lost: bool,
}

impl HostLoad {
    /// Adds the load of the same host in another trial.
    fn add_trial(&mut self, trial: &Self) {
        self.workers = self.workers.max(trial.workers);
        self.seconds += trial.seconds;
        self.scheduled =
            self.scheduled.zip(trial.scheduled).map(|(sum, more)| sum.saturating_add(more));
        self.operations = self.operations.saturating_add(trial.operations);
        self.acquisitions = self.acquisitions.saturating_add(trial.acquisitions);
        self.cpu_percent = self.cpu_percent.max(trial.cpu_percent);
        self.saturated |= trial.saturated;
        self.start_skew_us = further_from_zero(self.start_skew_us, trial.start_skew_us);
        self.clock_error_us = further_from_zero(self.clock_error_us, trial.clock_error_us);
        self.lost |= trial.lost;
    }
}

/// The value with the larger magnitude; `None` if either is unknown.
fn further_from_zero(one: Option<f64>, other: Option<f64>) -> Option<f64> {
    let one = one?;
    let other = other?;
    Some(if one.abs() < other.abs() { other } else { one })
}

/// Merges the hosts of several trials by name.
pub fn merge<'a>(
    trials: impl Iterator<Item = &'a BTreeMap<String, HostLoad>>,
) -> BTreeMap<String, HostLoad> {
    let mut hosts: BTreeMap<String, HostLoad> = BTreeMap::new();
    for (name, load) in trials.flatten() {
        hosts
            .entry(name.clone())
            .and_modify(|sum| sum.add_trial(load))
            .or_insert_with(|| load.clone());
    }
    hosts
}
