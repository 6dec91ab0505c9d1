//! Times in which no client held a key although some waited for it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::over_time::period::Period;

/// The times in which no client held a key, and clients waited for it much longer than its handoff
/// takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Stalls {
    /// Their number.
    pub(crate) count: u64,
    /// Those of them whose key was not acquired again.
    pub(crate) unended: u64,
    /// The longest of them.
    pub(crate) longest: Option<Stall>,
    /// The releases after which a client waited, so that a stall could have followed.
    pub(crate) opportunities: u64,
}

/// One stall.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Stall {
    /// The number of its trial.
    pub(crate) trial: u32,
    /// The index of the key.
    pub(crate) key: u32,
    #[serde(flatten)]
    pub(crate) period: Period,
    /// The workers that waited.
    pub(crate) waiters: u64,
    /// Whether the key was acquired again.
    pub(crate) ended: bool,
    /// The time since the last fault began; `null` if there was none before it.
    pub(crate) since_fault_us: Option<u64>,
}

impl Stalls {
    /// Combines two trials.
    pub(crate) fn merge(self, other: Self) -> Self {
        let both = other.longest.into_iter().chain(self.longest);
        Self {
            count: self.count.saturating_add(other.count),
            unended: self.unended.saturating_add(other.unended),
            longest: both.max_by_key(|stall| stall.period.length_us()),
            opportunities: self.opportunities.saturating_add(other.opportunities),
        }
    }

    /// Whether a stall never ended, so that it could have become the longest, and longer.
    pub(crate) const fn is_lower_bound(&self) -> bool {
        self.unended > 0
    }

    /// The length of the longest stall: 0 without one, and `None` if none could have occurred.
    pub(crate) fn longest_us(&self) -> Option<u64> {
        match self.longest {
            Some(stall) => Some(stall.period.length_us()),
            None => (self.opportunities > 0).then_some(0),
        }
    }
}
