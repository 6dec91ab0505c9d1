//! What a report can say, as data.
//!
//! A producer returns a `Statement` for everything that it finds, and names its cells through a
//! `Scope`. Only `selection` decides which statements are shown where.

pub mod scope;
pub(crate) mod selection;
#[cfg(test)]
mod tests;

use results::run::{CellResult, GateOutcome};

/// The subject of a statement. Statements with the same outcome are shown in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    /// The run was stopped, is incomplete, or is untrusted.
    Validity,
    Capacity,
    /// The result of a choice or an audit.
    Verdict,
    Gates,
    /// Violations without a fault.
    Violation,
    Slo,
    /// Keys or instances that stayed blocked after a fault.
    Outage,
    /// Clients that were starved.
    Starvation,
    /// Something that could reverse the answer.
    Caveat,
    /// What went wrong around a lock, or still can.
    Defect,
    Change,
    /// What limited a lock that missed its SLO or its load.
    Limit,
    /// What each expiry of a cache costs, or a user who floods a limiter.
    Period,
    /// What to change. It enters the answer before the other findings.
    Remedy,
    /// An experiment that found nothing to change.
    Experiment,
    Candidates,
    Crowd,
    Speed,
    Safety,
    Stall,
    Retries,
    Growth,
    Waits,
    Advice,
    Assumption,
    Detail,
}

/// How much a statement matters to the question that was asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Weight {
    /// It is always in the answer, so its last wording must be short whatever the run is.
    Decisive,
    /// It is in the answer if it fits, and otherwise follows the table.
    Finding,
    /// It is in the answer if it fits. The table has its figures too.
    Result,
    /// It follows the table.
    Advice,
    Assumption,
    Detail,
}

impl Kind {
    const fn weight(self) -> Weight {
        match self {
            Self::Validity
            | Self::Capacity
            | Self::Verdict
            | Self::Gates
            | Self::Slo
            | Self::Outage
            | Self::Starvation
            | Self::Violation
            | Self::Caveat
            | Self::Safety => Weight::Decisive,
            Self::Defect
            | Self::Limit
            | Self::Period
            | Self::Remedy
            | Self::Experiment
            | Self::Candidates
            | Self::Change
            | Self::Crowd
            | Self::Stall
            | Self::Retries
            | Self::Growth => Weight::Finding,
            Self::Speed => Weight::Result,
            Self::Waits | Self::Advice => Weight::Advice,
            Self::Assumption => Weight::Assumption,
            Self::Detail => Weight::Detail,
        }
    }
}

/// One thing that a run has shown, in the language of the report. Its strings are not escaped.
pub(crate) struct Statement<'r> {
    pub(crate) kind: Kind,
    /// Whether a need of the user is met, if it is about one.
    pub(crate) outcome: Option<GateOutcome>,
    cells: Vec<&'r CellResult>,
    /// Ways to say it, the longest first.
    wordings: Vec<String>,
    /// Whether the names of its cells still have to precede its wordings.
    is_clause: bool,
    /// The measurements and settings behind it, which follow the table.
    evidence: Vec<String>,
    /// Of the statements of a kind that have one, a summary shows only the most severe.
    severity: Option<f64>,
}

impl<'r> Statement<'r> {
    pub(crate) fn new(kind: Kind, sentence: String) -> Self {
        Self {
            kind,
            outcome: None,
            cells: Vec::new(),
            wordings: vec![sentence],
            is_clause: false,
            evidence: Vec::new(),
            severity: None,
        }
    }

    /// A statement that does not name its `cell`, so that equal ones can be merged.
    pub(crate) fn clause(kind: Kind, cell: &'r CellResult, clause: String) -> Self {
        Self { is_clause: true, ..Self::new(kind, clause).about(cell) }
    }

    pub(crate) fn about(self, cell: &'r CellResult) -> Self {
        Self { cells: vec![cell], ..self }
    }

    /// Adds a shorter wording.
    pub(crate) fn or(mut self, wording: String) -> Self {
        self.wordings.push(wording);
        self
    }

    pub(crate) fn deciding(self, outcome: impl Into<Option<GateOutcome>>) -> Self {
        Self { outcome: outcome.into(), ..self }
    }

    pub(crate) fn with_evidence(mut self, sentences: impl IntoIterator<Item = String>) -> Self {
        self.evidence.extend(sentences);
        self
    }

    pub(crate) fn with_severity(self, severity: f64) -> Self {
        Self { severity: Some(severity), ..self }
    }
}
