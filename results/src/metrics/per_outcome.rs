//! Metrics split by operation outcome.

use history::event::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::stats::percentiles::Percentiles;

/// One value per operation outcome.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PerOutcome<T> {
    /// The lock was acquired and the work completed.
    pub granted: T,
    /// The lock was not acquired in time.
    pub denied: T,
    /// The workload rejected the operation.
    pub refused: T,
    /// The operation failed and definitely had no effect.
    pub error: T,
    /// It may have had an effect.
    pub unknown: T,
    /// The run ended first.
    pub cancelled: T,
}

/// A latency split by outcome; `null` for an outcome without samples.
pub type LatencyByOutcome = PerOutcome<Option<Percentiles>>;

impl<T> PerOutcome<T> {
    /// One value per outcome.
    pub fn build(mut value: impl FnMut(Outcome) -> T) -> Self {
        Self {
            granted: value(Outcome::Granted),
            denied: value(Outcome::Denied),
            refused: value(Outcome::Refused),
            error: value(Outcome::Error),
            unknown: value(Outcome::Unknown),
            cancelled: value(Outcome::Cancelled),
        }
    }

    /// The value of `outcome`.
    pub const fn get(&self, outcome: Outcome) -> &T {
        match outcome {
            Outcome::Granted => &self.granted,
            Outcome::Denied => &self.denied,
            Outcome::Refused => &self.refused,
            Outcome::Error => &self.error,
            Outcome::Unknown => &self.unknown,
            Outcome::Cancelled => &self.cancelled,
        }
    }

    /// A mutable reference to the value of `outcome`.
    pub const fn get_mut(&mut self, outcome: Outcome) -> &mut T {
        match outcome {
            Outcome::Granted => &mut self.granted,
            Outcome::Denied => &mut self.denied,
            Outcome::Refused => &mut self.refused,
            Outcome::Error => &mut self.error,
            Outcome::Unknown => &mut self.unknown,
            Outcome::Cancelled => &mut self.cancelled,
        }
    }
}

impl PerOutcome<u64> {
    /// The sum over all outcomes.
    pub fn total(&self) -> u64 {
        Outcome::ALL.iter().fold(0, |sum, outcome| sum.saturating_add(*self.get(*outcome)))
    }
}
