//! The option block of `scheduled-job`.

use std::time::Duration;

use history::period::ticks::SKEW_SHARE;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::weights::Popularity;
use crate::work_time::WorkTime;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Options {
    /// Number of jobs, each with its own lock.
    #[schemars(range(min = 1))]
    pub(super) jobs: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pub(super) pick: Popularity,
    /// Tick interval.
    pub(super) every: Period,
    /// Work time under the lock.
    pub(super) work: WorkTime,
    /// Whether clients read the completion marker. Default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    marker: Option<bool>,
    /// The time after a tick within which the nodes wake. Default: a tenth of `every` without the
    /// marker.
    #[serde(skip_serializing_if = "Option::is_none")]
    skew: Option<Period>,
    /// The minimum time for which a run keeps its lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) lock_at_least_for: Option<Period>,
}

impl Default for Options {
    fn default() -> Self {
        let every = Period::millis(100);
        let work = WorkTime::millis(1);
        Self {
            jobs: 1,
            pick: Popularity::UNIFORM,
            every,
            work,
            marker: None,
            skew: None,
            lock_at_least_for: None,
        }
    }
}

impl Options {
    pub(super) fn validate(&self) -> Result<(), OptionError> {
        let every = self.every;
        if every.0 < Duration::from_millis(1) {
            let message = format!("{every} is too short for a tick: use at least 1ms");
            return Err(OptionError { path: "every".into(), message });
        }
        if let Some(skew) = self.skew.filter(|skew| skew.0 >= every.0) {
            let message = format!("{skew} reaches the next tick: use less than `every` ({every})");
            return Err(OptionError { path: "skew".into(), message });
        }
        Ok(())
    }

    pub(super) fn has_marker(&self) -> bool {
        self.marker != Some(false)
    }

    /// The time after a tick within which the nodes wake; `None` if operations do not wait for a
    /// tick.
    pub(super) fn skew(&self) -> Option<Duration> {
        match self.skew {
            Some(skew) => Some(skew.0),
            None if self.has_marker() => None,
            None => Some(self.every.0.mul_f64(SKEW_SHARE)),
        }
    }

    /// A `lock-at-least-for` that outlasts the skew and ends before the next tick, if it lacks one.
    pub(super) fn fitting_hold(&self) -> Option<Duration> {
        /// The time by which a node may wake late.
        const DELAY: Duration = Duration::from_millis(200);

        let hold = (self.skew()? + DELAY).min(self.every.0 / 2);
        (!self.has_marker() && hold != self.shortest_hold()).then_some(hold)
    }

    pub(super) fn shortest_hold(&self) -> Duration {
        self.lock_at_least_for.map_or(Duration::ZERO, |least| least.0)
    }
}
