//! The requests of a captured service, by the family of their first lock.
//!
//! A family with many quick requests would hide that all of another are late, so each has to meet the SLO.

use history::event::Nanos;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A single late request says nothing about the tail of a rare family.
const LATE_MIN: u64 = 2;

/// The requests of one family that asked for their lock.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FamilyRequests {
    /// Their number.
    pub requests: u64,
    /// Those that were not served within the SLO.
    pub late: u64,
    /// Those among `late` whose work alone needs nine tenths of the SLO or more, and that took at most twice
    /// that work. They count against the whole service, but not against their family.
    pub slow_work: u64,
}

/// The [`FamilyRequests`] of each family, in the order of the recording.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Families(Vec<FamilyRequests>);

/// The family that misses the SLO most often.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct LatestFamily {
    pub(crate) index: usize,
    /// The share of its requests that count against it.
    pub(crate) late: f64,
}

impl Families {
    /// Counts a request of the family `index` that had this much `work`. It has a `response` time if it was
    /// served.
    pub(crate) fn count(&mut self, index: usize, response: Option<Nanos>, work: Nanos, slo: Nanos) {
        let is_late = response.is_none_or(|time| time > slo);
        let is_slow_work =
            work >= slo - slo / 10 && response.is_some_and(|time| time <= work.saturating_mul(2));
        let slow_work = u64::from(is_late && is_slow_work);
        self.add_to(index, FamilyRequests { requests: 1, late: is_late.into(), slow_work });
    }

    /// The sums of its counts and those of `other`.
    #[must_use]
    pub(crate) fn with(mut self, other: &Self) -> Self {
        for (index, counts) in other.0.iter().enumerate() {
            self.add_to(index, *counts);
        }
        self
    }

    fn add_to(&mut self, index: usize, more: FamilyRequests) {
        self.0.resize(self.0.len().max(index + 1), FamilyRequests::default());
        let own = &mut self.0[index];
        own.requests = own.requests.saturating_add(more.requests);
        own.late = own.late.saturating_add(more.late);
        own.slow_work = own.slow_work.saturating_add(more.slow_work);
    }

    /// Whether fewer than two families had requests, so that the totals say everything.
    pub(crate) fn is_trivial(&self) -> bool {
        self.sizes().count() < 2
    }

    /// The requests of each family that had any.
    pub(crate) fn sizes(&self) -> impl Iterator<Item = u64> {
        self.0.iter().map(|it| it.requests).filter(|count| *count > 0)
    }

    /// The requests of all families that were served within the SLO.
    pub(crate) fn in_time(&self) -> f64 {
        self.0.iter().map(|it| it.requests.saturating_sub(it.late) as f64).sum()
    }

    /// The family with the highest share of late requests, if any has several.
    pub(crate) fn latest(&self) -> Option<LatestFamily> {
        let shares = self.0.iter().enumerate().filter_map(|(index, it)| {
            let late = it.late.saturating_sub(it.slow_work);
            (late >= LATE_MIN)
                .then(|| LatestFamily { index, late: late as f64 / it.requests as f64 })
        });
        shares.max_by(|one, other| one.late.total_cmp(&other.late))
    }

    /// The share of late requests that the SLO is held against, if that of all requests is `overall`.
    pub(crate) fn late_share(&self, overall: f64) -> f64 {
        self.latest().map_or(overall, |family| family.late.max(overall))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The latest family beside 1,000 quick requests, under an SLO of 100.
    fn latest(requests: &[(Option<Nanos>, Nanos)]) -> Option<LatestFamily> {
        let mut families = Families::default();
        (0..1_000).for_each(|_| families.count(0, Some(2), 1, 100));
        for (response, work) in requests {
            families.count(2, *response, *work, 100);
        }
        families.latest()
    }

    #[test]
    fn quick_requests_do_not_hide_a_late_family() {
        let orders = [(Some(100), 20), (Some(101), 20), (None, 0), (Some(20), 20)];
        assert_eq!(latest(&orders), Some(LatestFamily { index: 2, late: 0.5 }));
        assert_eq!(latest(&orders[..2]), None);
    }

    #[test]
    fn long_work_is_late_for_its_family_only_after_a_wait_as_long() {
        assert_eq!(latest(&[(Some(501), 500), (Some(1_000), 500), (Some(101), 90)]), None);
        let waited = [(Some(1_001), 500), (Some(101), 89)];
        assert_eq!(latest(&waited), Some(LatestFamily { index: 2, late: 1.0 }));
    }
}
