//! Queries on the violations of a cell.
//!
//! A kind of violation is *counted* if it decides the verdict of the cell.

use history::verdict::{Verdict, ViolationKind};
use text::message::{Message, message, text};
use text::quantity::quantity;

use crate::metrics::finding_summary::{FindingSummary, Place};
use crate::metrics::impact::Impact;
use crate::run::CellResult;

impl CellResult {
    /// The location of the first violation of a counted kind; `None` if there is none, or if the
    /// result is from an older version.
    pub fn first_violation(&self) -> Option<Place> {
        let mut counted = self.findings().filter(|(kind, _)| self.counted.contains(kind));
        counted.find_map(|(_, found)| found.places.first().copied())
    }

    /// Every kind that was checked, with its finding.
    pub fn findings(&self) -> impl Iterator<Item = (ViolationKind, &FindingSummary)> {
        self.violations.iter().filter_map(|(kind, found)| Some((*kind, found.as_ref()?)))
    }

    /// The findings of the counted kinds.
    pub fn counted_findings(&self) -> impl Iterator<Item = (ViolationKind, &FindingSummary)> {
        self.counted.iter().filter_map(|kind| Some((*kind, self.finding(*kind)?)))
    }

    /// Why the count of `kinds` is only a lower bound, if it is.
    pub(in crate::run) fn undecided(&self, kinds: &[ViolationKind]) -> Option<String> {
        if self.trials == 0 {
            return Some(text!("metric-no-trial-checked"));
        }
        kinds.iter().find_map(|kind| match self.finding(*kind) {
            None => Some(text!("metric-kind-not-checked", kind = kind.name())),
            Some(FindingSummary { verdict: Verdict::Unknown, reason, .. }) => {
                let why = reason.clone().unwrap_or_else(|| message!("history-inconclusive"));
                Some(text!("metric-kind-unknown", kind = kind.name(), why))
            }
            Some(FindingSummary { incomplete: true, .. }) => {
                Some(text!("metric-kind-partly-unknown", kind = kind.name()))
            }
            Some(_) => None,
        })
    }

    /// The finding for `kind`; `None` if it was not checked.
    pub fn finding(&self, kind: ViolationKind) -> Option<&FindingSummary> {
        self.violations.get(&kind)?.as_ref()
    }

    /// The finding about overlapping holds.
    pub fn overlaps(&self) -> Option<&FindingSummary> {
        ViolationKind::ALL
            .into_iter()
            .filter(|kind| kind.is_overlap())
            .find_map(|kind| self.finding(kind))
    }

    /// The overlapping holds of the cell by cause: the service granted the lock twice, a holder ran
    /// past its lease, or unknown. Overlaps from trials without `impact` data are classified only
    /// by whether both leases were still valid.
    pub fn causes(&self) -> Option<Impact> {
        let overlaps = self.overlaps()?;
        let mut impact = self.impact.unwrap_or_default();
        impact.double_grants.count = impact.double_grants.count.max(overlaps.within_lease);
        impact.overruns.count = impact.overruns.count.max(overlaps.past_lease);

        let rest = overlaps
            .count
            .saturating_sub(impact.double_grants.count)
            .saturating_sub(impact.overruns.count);
        impact.unattributed.count = impact.unattributed.count.max(rest);
        Some(impact)
    }

    /// The total violations of the counted kinds; `None` if none of them was checked.
    pub fn violation_count(&self) -> Option<u64> {
        self.counted_findings().map(|(_, found)| found.count).reduce(u64::saturating_add)
    }

    /// The number of opportunities for a violation, to show next to the violation count.
    ///
    /// Each kind has its own number. This uses the counted kind with the most violations. Without
    /// violations, it uses the counted overlap kind, or else the lowest number of any counted kind.
    pub fn exposures(&self) -> Option<u64> {
        let findings = || self.counted_findings().map(|(_, found)| found);
        let worst = findings().filter(|finding| finding.count > 0).max_by_key(|f| f.count);
        let overlap = self.counted.iter().find(|kind| kind.is_overlap());
        let overlaps = overlap.and_then(|kind| self.finding(*kind));
        let known = worst.or(overlaps).map(|finding| finding.exposures);
        known.or_else(|| findings().map(|finding| finding.exposures).min())
    }

    /// Explains the verdict of a control by the first counted kind that has it: its reason, or else its
    /// first example, or else its count. The report has no cell for a control, so this also quotes the
    /// error of its failed requests.
    pub fn control_reason(&self) -> Option<Message> {
        let verdict = self.verdict?;
        let (kind, found) = self.counted_findings().find(|(_, found)| found.verdict == verdict)?;

        let why = match found.reason.as_ref().or_else(|| found.examples.first()) {
            Some(text) => text.clone(),
            None => quantity(found.count, "violation").into(),
        };
        Some(message!("labelled", name = kind.name(), what = self.request_errors.explain(why)))
    }
}
