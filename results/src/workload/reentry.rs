//! Callers that take the lock which they hold: whether it lets them in, or makes them wait for themselves.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::event::Nanos;
use crate::history::operation::Operation;
use crate::stats::percentiles::Percentiles;

/// What became of callers that asked for their own lock once more, added over the trials.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Reentry {
    /// Let in at once or after a while, with their first lease still good.
    pub entered: u64,
    /// Granted the lock when their first lease had run out: they had waited for themselves.
    pub waited_out: u64,
    /// Given nothing: their patience ended before their own lease did, or somebody else came first.
    pub denied: u64,
    /// From asking for it again to the answer.
    pub wait_us: Option<Percentiles>,
}

impl Reentry {
    /// One for all of `parts`; `None` without any. Waits are not known yet.
    pub(crate) fn sum(parts: impl Iterator<Item = Self>) -> Option<Self> {
        parts.reduce(|sum, part| Self {
            entered: sum.entered.saturating_add(part.entered),
            waited_out: sum.waited_out.saturating_add(part.waited_out),
            denied: sum.denied.saturating_add(part.denied),
            ..sum
        })
    }

    /// Takes `operation` into account, if it asked again and was answered; how long that took.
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
