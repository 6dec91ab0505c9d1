//! The inputs of an account: a checked trial, and the part of its window to explain.

use history::instruments::Instruments;
use history::instruments::samples::Samples;
use history::trial::TrialFacts;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::trial_result::TrialMetrics;

/// Everything that is known about a checked trial, except for its account.
pub(crate) struct Measured<'a> {
    pub(crate) facts: &'a TrialFacts,
    pub(crate) history: &'a History,
    pub(crate) metrics: &'a TrialMetrics,
    pub(crate) instruments: &'a Instruments,
    pub(crate) samples: &'a Samples,
    pub(crate) window: Window<'a>,
}

impl Measured<'_> {
    /// The share of the window in which some clients were deadlocked.
    pub(super) fn deadlocked_share(&self) -> f64 {
        self.metrics.service.and_then(|it| it.deadlocks).map_or(0.0, |it| it.share)
    }
}

/// The part of a window that an account covers, and its requests.
pub(crate) struct Part<'a> {
    pub(crate) window: Window<'a>,
    pub(crate) offered: u64,
    pub(crate) served: u64,
    /// Those of `offered` that timed out.
    pub(crate) timeouts: u64,
    /// Those of `offered` that failed.
    pub(crate) errors: u64,
}

impl<'a> Part<'a> {
    /// The whole window of `trial`. `lapse` means that its lock is itself the rate limiter.
    pub(super) fn whole(trial: &Measured<'a>, lapse: bool) -> Self {
        let metrics = trial.metrics;
        let outcomes = metrics.outcomes;
        Self {
            window: trial.window,
            offered: metrics.offered,
            served: metrics.service.and_then(|service| service.served).unwrap_or(0),
            timeouts: if lapse { 0 } else { outcomes.denied },
            errors: outcomes.error + outcomes.unknown + metrics.failed_releases.unwrap_or(0),
        }
    }
}
