//! A comparison with what its scenario says about each metric.

use std::collections::BTreeMap;
use std::ops::Deref;

use serde::Serialize;

use super::{CellChange, Change, Comparison, Outcome};
use crate::run::difference::Difference;
use crate::run::queries::serving::SLO_ATTAINMENT;

/// Remarks by the id of the candidate's cell, and then by metric.
pub type Remarks = BTreeMap<String, BTreeMap<&'static str, Remark>>;

/// What the scenario says about one metric of one cell.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Remark {
    pub(crate) standing: Option<Standing>,
    pub notes: Vec<String>,
    /// What explains the change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) difference: Option<Difference>,
}

/// How the rules of the scenario treat a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Standing {
    /// The rule of the metric fails or lacks data.
    Rejected,
    /// The rule of the metric is undecided, and does not fail the run.
    Undecided,
    /// The change does not count, whatever its outcome.
    Tolerated,
}

/// A [`Comparison`] and its remarks.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Assessed<'c> {
    #[serde(flatten)]
    comparison: &'c Comparison,
    remarks: &'c Remarks,
}

impl Comparison {
    /// The worst outcome over all cells. An empty comparison is inconclusive.
    pub fn outcome(&self) -> Outcome {
        Assessed::bare(self).outcome()
    }
}

impl Deref for Assessed<'_> {
    type Target = Comparison;

    fn deref(&self) -> &Comparison {
        self.comparison
    }
}

impl<'c> Assessed<'c> {
    /// Joins a comparison with the remarks that `align` returned for it.
    pub const fn new(comparison: &'c Comparison, remarks: &'c Remarks) -> Self {
        Self { comparison, remarks }
    }

    /// A comparison without remarks.
    pub(crate) const fn bare(comparison: &'c Comparison) -> Self {
        Self::new(comparison, const { &Remarks::new() })
    }

    pub fn cells(self) -> impl Iterator<Item = AssessedCell<'c>> {
        let cells = self.comparison.cells.iter();
        cells.map(|cell| AssessedCell { cell, remarks: self.remarks.get(&cell.candidate) })
    }

    pub(super) fn has_rules(self) -> bool {
        self.remarks.values().flat_map(BTreeMap::values).any(|remark| remark.standing.is_some())
    }

    /// The worst outcome that the rules do not tolerate.
    pub fn outcome(self) -> Outcome {
        let is_whole = self.has_figures()
            && [&self.unpaired, &self.warnings, &self.differences].into_iter().all(Vec::is_empty);
        let least = if is_whole { Outcome::Same } else { Outcome::NoData };
        self.cells().flat_map(AssessedCell::outcomes).fold(least, Outcome::max)
    }
}

/// The changes of one cell, with the remarks on them.
#[derive(Clone, Copy)]
pub struct AssessedCell<'c> {
    cell: &'c CellChange,
    remarks: Option<&'c BTreeMap<&'static str, Remark>>,
}

impl Deref for AssessedCell<'_> {
    type Target = CellChange;

    fn deref(&self) -> &CellChange {
        self.cell
    }
}

impl<'c> AssessedCell<'c> {
    pub(super) fn remark(self, metric: &str) -> Option<&'c Remark> {
        self.remarks?.get(metric)
    }

    pub(crate) fn standing(self, metric: &str) -> Option<Standing> {
        self.remark(metric)?.standing
    }

    pub fn tolerates(self, metric: &str) -> bool {
        self.standing(metric).is_some_and(|standing| standing != Standing::Rejected)
    }

    pub fn is_inconclusive(self, change: &Change) -> bool {
        change.is_inconclusive() || self.standing(change.figure) == Some(Standing::Undecided)
    }

    /// Whether `slo-attainment` decides instead of `goodput`. `goodput` counts rejected requests
    /// (such as sold out) as failures, so it can fall when the lock gets faster. A tested
    /// `slo-attainment` therefore replaces it, unless a rule rejects `goodput`.
    pub(super) fn replaces_goodput(self) -> bool {
        self.standing("goodput") != Some(Standing::Rejected)
            && self
                .figures
                .iter()
                .any(|change| change.figure == SLO_ATTAINMENT && change.p.is_some())
    }

    /// The metrics that decide the outcome.
    pub(super) fn decisive(self) -> impl Iterator<Item = &'c Change> {
        let counted = self.cell.figures.iter().filter(move |change| !self.tolerates(change.figure));
        counted.filter(move |change| change.figure != "goodput" || !self.replaces_goodput())
    }

    /// The metrics whose rules are undecided.
    pub(super) fn undecided(self) -> impl Iterator<Item = &'c Change> {
        let changes = self.cell.figures.iter();
        changes.filter(move |change| self.standing(change.figure) == Some(Standing::Undecided))
    }

    /// The outcomes that count, of the metrics and the violations.
    pub(super) fn outcomes(self) -> impl Iterator<Item = Outcome> {
        let safety = (!self.tolerates("violations")).then_some(self.violations.outcome);
        self.decisive().map(|change| change.outcome).chain(safety)
    }
}
