//! Helpers for the checkers of the protected resource's data: evidence for a violation, and
//! detection of lost acknowledged writes.

use history::event::{Event, OpId};
use history::hold::Hold;
use history::paging::array::Paged;
use history::paging::index::Index;
use text::message::message;

use crate::analysis::checker::History;
use crate::analysis::op_set::OpSet;
use crate::analysis::tally::{Tally, ended, granted, named};

/// The maximum number of operations shown as evidence for one violation.
const SHOWN: usize = 2;

/// The start and end events of the holds of the first few `ops`.
pub(crate) fn of(history: &History, ops: &[OpId]) -> Vec<Event> {
    let ops = &ops[..ops.len().min(SHOWN)];
    let holds = history.holds().iter().filter(|hold| ops.contains(&hold.op));
    holds.take(SHOWN).flat_map(|hold| [granted(hold), ended(hold)]).collect()
}

/// The holds that wrote to the resource and are `included`, in the order of their writes.
pub(crate) fn writers(history: &History, included: impl Fn(OpId) -> bool) -> Paged<&Hold> {
    let holds = history.holds();
    let wrote = |hold: &Hold| (hold.wrote != 0 && included(hold.op)).then_some(hold.wrote.into());
    Index::of(holds, wrote).positions().map(|at| &holds[at]).collect()
}

/// Counts a violation for each acknowledged write under `key` whose operation is not in `logged`,
/// the operations that the resource's own log contains.
pub(crate) fn count_lost_writes(history: &History, key: u32, logged: &OpSet, tally: &mut Tally) {
    let confirmed = history.holds_of(key).iter().filter(|hold| hold.wrote != 0);
    let missing: Paged<OpId> =
        confirmed.map(|hold| hold.op).filter(|op| !logged.contains(*op)).collect();
    let Some(first) = missing.first() else { return };

    // These writes are not in the log, so they have not been counted as opportunities yet.
    tally.add_opportunities(missing.len() as u64);
    tally.violation(missing.len() as u64, || {
        let what = message!("writes-missing", count = missing.len(), what = named(*first));
        (what, of(history, &missing))
    });
}
