//! Fits the period of a workload into a trial that is far shorter. See `docs/decisions/0030-periods.md`.
//!
//! A workload states its [`Cycle`], and the runner describes the [`Conditions`] of a trial. `cache`,
//! `quota` and `ticks` derive its [`Staging`] from both. Agents follow that, and the check weights the
//! requests by it.

pub mod cache;
pub mod conditions;
pub mod quota;
#[cfg(test)]
mod tests;
pub mod ticks;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use self::cache::{CacheCycle, CacheStaging};
use self::conditions::Conditions;
use self::quota::QuotaStaging;
use self::ticks::{JobCycle, TickStaging};
use crate::books::Rule;

/// The file with the [`Staging`] of a trial, if it has one.
pub const PERIOD_FILE: &str = "period.json";

/// What recurs in a workload.
#[derive(Debug, Clone, Copy)]
pub enum Cycle {
    /// Entries expire.
    Cache(CacheCycle),
    /// A quota is renewed.
    Quota(Rule),
    /// A job is due.
    Job(JobCycle),
}

/// How one trial covers the period. Its times are as in [`Conditions`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Staging {
    /// The ages of the entries, and the expiries that are brought forward.
    Cache(CacheStaging),
    /// What the busiest users have left of their quota.
    Quota(QuotaStaging),
    /// When the ticks are due.
    Ticks(TickStaging),
}

impl Cycle {
    /// The staging of a trial; `None` if it needs none, or can have none.
    pub fn stage(&self, trial: &Conditions) -> Option<Staging> {
        if trial.rate <= 0.0 {
            return None;
        }
        match self {
            Self::Cache(cache) => cache.stage(trial).map(Staging::Cache),
            Self::Quota(rule) => QuotaStaging::of(*rule, trial).map(Staging::Quota),
            Self::Job(job) => Some(Staging::Ticks(job.stage(trial))),
        }
    }

    /// The shortest window that holds the event of its period, in whole seconds; `None` if that of
    /// `trial` does.
    pub fn missing_window(&self, trial: &Conditions) -> Option<Duration> {
        let seconds = match self {
            Self::Cache(cache) => cache.window_needed(),
            Self::Quota(_) if self.stage(trial).is_some() => return None,
            Self::Quota(rule) => rule.window_us as f64 / 1e6,
            Self::Job(job) => job.window_needed(trial),
        };
        if seconds <= trial.window {
            return None;
        }
        Duration::try_from_secs_f64(seconds.ceil()).ok()
    }
}
