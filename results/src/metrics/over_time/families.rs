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
pub(crate) struct WorstFamily {
    pub(crate) index: usize,
    /// The share of its requests that count against it.
    pub(crate) late: f64,
}

impl FamilyRequests {
    /// One request with this much `work`. It has a `response` time if it was served.
    pub(crate) fn one(is_late: bool, response: Option<Nanos>, work: Nanos, slo: Nanos) -> Self {
        let is_slow_work =
            work >= slo - slo / 10 && response.is_some_and(|time| time <= work.saturating_mul(2));
        Self { requests: 1, late: is_late.into(), slow_work: (is_late && is_slow_work).into() }
    }
}

impl Families {
    /// The sums of its counts and those of `other`.
    #[must_use]
    pub(crate) fn with(mut self, other: &Self) -> Self {
        for (index, counts) in other.0.iter().enumerate() {
            self.add_to(index, *counts);
        }
        self
    }

    /// Adds `more` to the requests of the family `index`.
    pub(crate) fn add_to(&mut self, index: usize, more: FamilyRequests) {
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

    /// The family with the highest share of late requests, if it has several and that share is above the
    /// `overall` one.
    pub(crate) fn worst(&self, overall: f64) -> Option<WorstFamily> {
        let shares = self.0.iter().enumerate().filter_map(|(index, it)| {
            let late = it.late.saturating_sub(it.slow_work);
            (late >= LATE_MIN)
                .then(|| WorstFamily { index, late: late as f64 / it.requests as f64 })
        });
        shares.filter(|it| it.late > overall).max_by(|one, other| one.late.total_cmp(&other.late))
    }

    /// The share of late requests that the SLO is held against, if that of all requests is `overall`.
    pub(crate) fn late_share(&self, overall: f64) -> f64 {
        self.worst(overall).map_or(overall, |family| family.late)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The worst family beside 1,000 quick requests, under an SLO of 100.
    fn worst(requests: &[(Option<Nanos>, Nanos)]) -> Option<WorstFamily> {
        let mut families = Families::default();
        families.add_to(0, FamilyRequests { requests: 1_000, ..FamilyRequests::default() });
        for &(response, work) in requests {
            let is_late = response.is_none_or(|time| time > 100);
            families.add_to(2, FamilyRequests::one(is_late, response, work, 100));
        }
        assert_eq!(families.worst(1.0), None);
        families.worst(0.0)
    }

    #[test]
    fn quick_requests_do_not_hide_a_late_family() {
        let orders = [(Some(100), 20), (Some(101), 20), (None, 0), (Some(20), 20)];
        assert_eq!(worst(&orders), Some(WorstFamily { index: 2, late: 0.5 }));
        assert_eq!(worst(&orders[..2]), None);
    }

    #[test]
    fn long_work_is_late_for_its_family_only_after_a_wait_as_long() {
        assert_eq!(worst(&[(Some(501), 500), (Some(1_000), 500), (Some(101), 90)]), None);
        let waited = [(Some(1_001), 500), (Some(101), 89)];
        assert_eq!(worst(&waited), Some(WorstFamily { index: 2, late: 1.0 }));
    }
}
