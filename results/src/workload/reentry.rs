//! Reentrant acquires: whether a holder re-enters its lock or blocks on it.

use history::event::Nanos;
use history::operation::Operation;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::stats::percentiles::Percentiles;

/// Reentrant acquire results, summed over the trials.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Reentry {
    /// Reentrant acquires that succeeded while the first lease was still valid.
    pub entered: u64,
    /// Reentrant acquires that succeeded only after the first lease expired: the client blocked on
    /// its own lock.
    pub waited_out: u64,
    /// Reentrant acquires that failed: they timed out before the client's own lease expired, or
    /// another client acquired the lock first.
    pub denied: u64,
    /// Latency of the reentrant acquire.
    pub wait_us: Option<Percentiles>,
}

impl Reentry {
    /// Sums `parts`; `None` if there are none. The caller fills in `wait_us`.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        parts.reduce(|sum, part| Self {
            entered: sum.entered.saturating_add(part.entered),
            waited_out: sum.waited_out.saturating_add(part.waited_out),
            denied: sum.denied.saturating_add(part.denied),
            ..sum
        })
    }

    /// Adds the reentrant acquire of `operation` to `sum` and returns its latency; `None` if there
    /// was none or it did not return.
    pub(crate) fn count(sum: &mut Option<Self>, operation: &Operation) -> Option<Nanos> {
        let again = operation.again.filter(|again| again.called != 0 && again.returned != 0)?;
        let sum = sum.get_or_insert_default();
        match again.granted {
            true if again.entered(operation.valid_until) => sum.entered += 1,
            true => sum.waited_out += 1,
            false => sum.denied += 1,
        }
        Some(again.returned.saturating_sub(again.called))
    }
}
