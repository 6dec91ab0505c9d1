//! Findings and traces of every kind of violation, released or open.

pub use crate::check::checked_trial::open_checks::OPEN_CHECKS_FILE;
pub use crate::check::trial_result::findings::{
    Numbered, counted_findings, findings_of, violations_of,
};
pub use crate::checkers::open::all_kinds;
pub use crate::history::verdict::kind::{Kind, OpenKind};
use crate::run::CellResult;
use crate::run::finding_summary::FindingSummary;
use crate::text::lang::Lang;
pub use crate::trace::reading::Reading;
pub use crate::trace::titled::TitledTrace;

/// Every kind that was checked in `cell`, with its finding.
pub fn cell_findings(cell: &CellResult) -> impl Iterator<Item = (Kind<'_>, &FindingSummary)> {
    cell.findings()
}

/// A violation in one line, for a list.
pub fn headline(found: Numbered<'_>, lang: Lang) -> String {
    crate::trace::text::headline_of(found.kind, found.violation, lang)
}
