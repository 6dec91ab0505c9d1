//! The impact of faults on safety and availability.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The impact of the fault injections that are confirmed to have taken effect. Counts are sums, and
/// times are those of the worst injection.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Impact {
    /// Overlaps in which the service granted the lock twice.
    pub double_grants: Overlaps,
    /// Overlaps in which a holder ran past its lease or session.
    pub overruns: Overlaps,
    /// Overlaps for which the history does not show which of those two causes applies.
    pub unattributed: Overlaps,
    /// Injections during which the lock refused all requests.
    pub refused: u64,
    /// The longest time in which some key or instance had requests and was not served; on the majority
    /// side if there is a partition. `null` for client faults.
    pub outage: Option<Span>,
    /// What clients saw on the side of a network partition that has the isolated leader.
    pub minority: Option<Side>,
    /// What clients saw on the majority side of that partition.
    pub majority: Option<Side>,
    /// The time from a fault of the servers to the next acquisition, whether or not clients asked
    /// meanwhile. The lock may have been unavailable for that long.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_acquisition_us: Option<u64>,
}

/// The overlapping holds that have one particular cause.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Overlaps {
    /// The number of overlapping pairs of holds.
    pub count: u64,
    /// Injections followed by at least one such overlap.
    pub injections: u64,
}

/// A duration that may not have ended within its trial.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Span {
    /// Microseconds.
    pub us: u64,
    /// Whether it is only a lower bound.
    pub at_least: bool,
}

/// What the clients on one side of a partition saw.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Side {
    /// Acquires that were pending when the partition began, or were called during it.
    pub requests: u64,
    /// The acquires in `requests` that succeeded before the partition healed.
    pub served: u64,
    /// The acquires in `served` that the servers definitely granted after the partition began.
    pub new_acquisitions: u64,
    /// Injections that contributed at least one acquire to `new_acquisitions`.
    pub granting_injections: u64,
    /// The longest time with requests but no acquisition of any key.
    pub outage: Option<Span>,
    /// From healing to the next acquisition.
    pub recovery: Option<Span>,
    /// From the start of the partition until a client that held a lock at that time learned that it
    /// had lost it, from a notification or from the reply to its release; `null` if none did.
    pub loss_notice: Option<Span>,
}

impl Span {
    pub const fn of(nanos: u64, at_least: bool) -> Self {
        Self { us: nanos / 1000, at_least }
    }

    #[must_use]
    pub fn worst(self, other: Self) -> Self {
        Self { us: self.us.max(other.us), at_least: self.at_least || other.at_least }
    }
}

impl Overlaps {
    const fn merge(self, other: Self) -> Self {
        Self {
            count: self.count.saturating_add(other.count),
            injections: self.injections.saturating_add(other.injections),
        }
    }
}

impl Side {
    fn merge(self, other: Self) -> Self {
        Self {
            requests: self.requests.saturating_add(other.requests),
            served: self.served.saturating_add(other.served),
            new_acquisitions: self.new_acquisitions.saturating_add(other.new_acquisitions),
            granting_injections: self.granting_injections.saturating_add(other.granting_injections),
            outage: merge_options(self.outage, other.outage, Span::worst),
            recovery: merge_options(self.recovery, other.recovery, Span::worst),
            loss_notice: merge_options(self.loss_notice, other.loss_notice, Span::worst),
        }
    }
}

impl Impact {
    pub(crate) fn merge(self, other: Self) -> Self {
        Self {
            double_grants: self.double_grants.merge(other.double_grants),
            overruns: self.overruns.merge(other.overruns),
            unattributed: self.unattributed.merge(other.unattributed),
            refused: self.refused.saturating_add(other.refused),
            outage: merge_options(self.outage, other.outage, Span::worst),
            minority: merge_options(self.minority, other.minority, Side::merge),
            majority: merge_options(self.majority, other.majority, Side::merge),
            first_acquisition_us: self.first_acquisition_us.max(other.first_acquisition_us),
        }
    }
}

/// Merges two values if both are present, and otherwise returns the one that is.
fn merge_options<T>(one: Option<T>, other: Option<T>, merge: fn(T, T) -> T) -> Option<T> {
    one.into_iter().chain(other).reduce(merge)
}
