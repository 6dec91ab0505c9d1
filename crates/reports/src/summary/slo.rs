//! Whether a cell met its SLO, as tables and exports mark it.

use results::evidence::slo::{Slo, SloOutcome};
use results::run::{CellResult, RunResult};
use text::lang::Lang;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SloResult {
    Met,
    Missed,
}

impl SloResult {
    /// The result of `cell`; `None` without an SLO, or without the evidence to confirm it. A
    /// capacity search and an audit have none, because they overload a lock on purpose.
    pub(crate) fn of(run: &RunResult, cell: &CellResult) -> Option<Self> {
        if run.scenario.slo.is_none() || run.scenario.capacity.is_some() || run.is_audit() {
            return None;
        }

        match Slo::of(run).outcome(cell) {
            SloOutcome::Met => Some(Self::Met),
            SloOutcome::Missed => Some(Self::Missed),
            SloOutcome::Unknown(_) => None,
        }
    }

    pub(crate) fn is_missed(run: &RunResult, cell: &CellResult) -> bool {
        Self::of(run, cell) == Some(Self::Missed)
    }

    pub(crate) const fn show(self, lang: Lang) -> &'static str {
        match self {
            Self::Met => lang.pick("SLO met", "SLO 达标"),
            Self::Missed => lang.pick("SLO missed", "SLO 未达标"),
        }
    }
}
