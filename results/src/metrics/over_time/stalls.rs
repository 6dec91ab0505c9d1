//! Times in which no client held a key although some waited for it.

use history::event::Nanos;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::analysis::window::SECOND;
use crate::metrics::impact::Span;
use crate::metrics::over_time::period::Period;
use crate::metrics::saturation;

/// Shorter waits for a free key are not measured.
pub(crate) const RESOLUTION: Nanos = SECOND / 10;
/// A report mentions no shorter stall.
pub(crate) const LENGTH_MIN: Nanos = SECOND;
/// Nor does it mention one below this many median handoffs.
const HANDOFF_FACTOR: Nanos = 10;
/// On a host whose CPUs are saturated, both bounds are this many times as long.
const SATURATED_FACTOR: Nanos = 5;

/// The length above which a report mentions a stall unasked. A gate also sees shorter ones.
pub(crate) fn reported_from(median_handoff: Option<Nanos>, host_cpu_percent: Option<u64>) -> Nanos {
    let least = LENGTH_MIN.max(median_handoff.unwrap_or(0).saturating_mul(HANDOFF_FACTOR));
    if saturation::host(host_cpu_percent) { least.saturating_mul(SATURATED_FACTOR) } else { least }
}

/// The times in which no client held a key, and clients waited for it much longer than its handoff
/// takes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Stalls {
    /// Their number.
    pub count: u64,
    /// Those of them whose key was not acquired again.
    pub unended: u64,
    /// The longest of them.
    pub longest: Option<Stall>,
    /// The releases after which a client waited, so that a stall could have followed.
    pub opportunities: u64,
    /// The longest time that a key was free and wanted, however it compares with the handoffs; 0 if that
    /// was under 100 ms. It is absent in runs that were last checked by 0.5.0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest_wait: Option<Span>,
}

/// One stall.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Stall {
    /// The number of its trial.
    pub trial: u32,
    /// The index of the key.
    pub key: u32,
    #[serde(flatten)]
    pub period: Period,
    /// The workers that waited.
    pub waiters: u64,
    /// Whether the key was acquired again.
    pub ended: bool,
    /// The time since the last fault began; `null` if there was none before it.
    pub since_fault_us: Option<u64>,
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
            longest_wait: self
                .longest_wait
                .zip(other.longest_wait)
                .map(|(one, two)| one.worst(two)),
        }
    }

    /// Whether a stall never ended, so that it could have become the longest, and longer.
    pub fn is_lower_bound(&self) -> bool {
        self.unended > 0 || self.longest_wait.is_some_and(|wait| wait.at_least)
    }

    /// The length of the longest stall: 0 without one, and `None` if none could have occurred.
    pub fn longest_us(&self) -> Option<u64> {
        let reported_us = self.longest.map_or(0, |stall| stall.period.length_us());
        let longest_us = reported_us.max(self.longest_wait.map_or(0, |wait| wait.us));
        (longest_us > 0 || self.opportunities > 0).then_some(longest_us)
    }
}
