//! Queries on the violations of a cell.
//!
//! A kind of violation is *counted* if it decides the verdict of the cell.

use super::{CellResult, FindingSummary, Impact, ViolationKind};
use crate::run::finding_summary::Place;

impl CellResult {
    /// The location of the first violation of a counted kind; `None` if there is none, or if the
    /// result is from an older version.
    pub fn first_violation(&self) -> Option<Place> {
        let places = |kind: &ViolationKind| self.finding(*kind)?.places.first().copied();
        let mut kinds = self.counted.clone();
        kinds.sort_unstable();
        kinds.iter().find_map(places)
    }

    /// The finding for `kind`; `None` if it was not checked.
    pub fn finding(&self, kind: ViolationKind) -> Option<&FindingSummary> {
        self.violations.get(&kind)?.as_ref()
    }

    /// The finding about overlapping holds.
    pub(crate) fn overlaps(&self) -> Option<&FindingSummary> {
        ViolationKind::ALL
            .into_iter()
            .filter(|kind| kind.is_overlap())
            .find_map(|kind| self.finding(kind))
    }

    /// The overlapping holds of the cell by cause: the service granted the lock twice, a holder ran
    /// past its lease, or unknown. Overlaps from trials without `impact` data are classified only
    /// by whether both leases were still valid.
    pub(crate) fn causes(&self) -> Option<Impact> {
        let (all, mut impact) = (self.overlaps()?, self.impact.unwrap_or_default());
        impact.double_grants.count = impact.double_grants.count.max(all.within_lease);
        impact.overruns.count = impact.overruns.count.max(all.past_lease);
        let rest = all
            .count
            .saturating_sub(impact.double_grants.count)
            .saturating_sub(impact.overruns.count);
        impact.unattributed.count = impact.unattributed.count.max(rest);
        Some(impact)
    }

    /// The total violations of the counted kinds; `None` if none of them was checked.
    pub fn violation_count(&self) -> Option<u64> {
        let counts: Vec<u64> =
            self.counted.iter().filter_map(|kind| Some(self.finding(*kind)?.count)).collect();
        (!counts.is_empty())
            .then(|| counts.iter().fold(0_u64, |sum, count| sum.saturating_add(*count)))
    }

    /// The number of opportunities for a violation, to show next to the violation count.
    ///
    /// Each kind has its own number. This uses the counted kind with the most violations. Without
    /// violations, it uses the counted overlap kind, or else the lowest number of any counted kind.
    pub fn exposures(&self) -> Option<u64> {
        let findings = || self.counted.iter().filter_map(|kind| self.finding(*kind));
        let worst = findings().filter(|finding| finding.count > 0).max_by_key(|f| f.count);
        let overlap = self.counted.iter().find(|kind| kind.is_overlap());
        let overlaps = overlap.and_then(|kind| self.finding(*kind));
        let known = worst.or(overlaps).map(|finding| finding.exposures);
        known.or_else(|| findings().map(|finding| finding.exposures).min())
    }
}
