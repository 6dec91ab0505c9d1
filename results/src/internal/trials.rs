//! What the runner needs to save trials and to merge them.

pub use crate::check::check_errors::{CHECK_ERRORS_FILE, CheckErrors};
use crate::check::checked_trial::CheckedTrial;
use crate::run::CellResult;
use crate::summary::cell_summary::CellSummary;

/// Adds a trial that ended early with a violation, and that another trial replaces.
pub fn add_replaced(summary: &mut CellSummary<'_>, trial: CheckedTrial) {
    summary.add_replaced(trial);
}

/// `what` with the most frequent error of the requests of `cell`, if any failed.
pub fn with_commonest_error(what: String, cell: &CellResult) -> String {
    cell.request_errors.explain(what)
}
