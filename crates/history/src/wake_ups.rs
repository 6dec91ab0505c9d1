//! Counts of what woke waiting clients.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Acquisitions after a wait, by wake-up cause.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WakeUps {
    /// A release notification.
    pub message: u64,
    /// Expiry of the last observed lease, with no notification received.
    pub lease_end: u64,
}

impl WakeUps {
    /// The sum of both counts.
    #[must_use]
    pub const fn plus(self, more: Self) -> Self {
        Self {
            message: self.message.saturating_add(more.message),
            lease_end: self.lease_end.saturating_add(more.lease_end),
        }
    }

    /// Sums all counts; `None` if any is unknown.
    pub fn sum(all: impl Iterator<Item = Option<Self>>) -> Option<Self> {
        all.reduce(|sum, more| Some(sum?.plus(more?))).flatten()
    }
}
