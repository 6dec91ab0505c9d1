//! What the runner needs to save trials and to merge them.

pub use crate::analysis::open_operation::late_reply::LateReply;
pub use crate::analysis::open_operation::outside_work::OUTSIDE_WORK_POINT;
pub use crate::analysis::open_operation::user_mark::UserMark;
pub use crate::analysis::window::{SLICES_FILE, Slice};
pub use crate::check::check_errors::{CHECK_ERRORS_FILE, CheckErrors};
use crate::check::checked_trial::CheckedTrial;
pub use crate::check::over_time::terms::{USERS_FILE, UserTerms};
pub use crate::evidence::slo::DEFAULT_ACQUIRE_TIMEOUT;
pub use crate::history::instruments::samples::{
    Detail, OWN_CONNECTIONS, Owner, Quantity, Runtime, SAMPLES_FILE, SampleSeries, Samples,
};
pub use crate::history::instruments::{INSTRUMENTS_FILE, Instruments, Pings, ServerReadings};
pub use crate::history::sleeps::Sleeps;
use crate::metrics::over_time::growth::GrowthGate;
pub use crate::report::ranking::TRIALS_MIN as RANKED_TRIALS_MIN;
pub use crate::report::statement::scope::short_name;
use crate::run::CellResult;
pub use crate::run::wording::load as show_load;
use crate::summary::cell_summary::CellSummary;
pub use crate::text::grid::fitted;
use crate::text::quantity::quantity;

/// Adds a trial that ended early with a violation, and that another trial replaces.
pub fn add_replaced(summary: &mut CellSummary<'_>, trial: CheckedTrial) {
    summary.add_replaced(trial);
}

/// Explains the verdict of a control by the first counted kind that has it: its reason, or else its
/// first example, or else its count. The report has no cell for a control, so this also quotes the
/// error of its failed requests.
pub fn control_reason(cell: &CellResult) -> Option<String> {
    let verdict = cell.verdict?;
    let (kind, found) = cell.counted_findings().find(|(_, found)| found.verdict == verdict)?;

    let why = match found.reason.as_ref().or_else(|| found.examples.first()) {
        Some(text) => text.clone(),
        None => quantity(found.count, "violation"),
    };
    Some(format!("{}: {}", kind.name(), cell.request_errors.explain(why)))
}

/// Whether the gate `rule` limits growth.
pub fn is_growth_gate(rule: &str) -> bool {
    GrowthGate::ALL.iter().any(|gate| rule.trim_start().starts_with(gate.name()))
}
