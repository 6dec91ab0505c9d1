//! Helpers for the checkers of the protected resource's data: evidence for a violation, and
//! detection of lost acknowledged writes.

use std::collections::HashSet;

use crate::analysis::checker::History;
use crate::analysis::tally::{Named, Tally, ended, granted};
use crate::history::event::{Event, OpId};
use crate::text::message::text;

/// The maximum number of operations shown as evidence for one violation.
const SHOWN: usize = 2;

/// The start and end events of the holds of the first few `ops`.
pub(crate) fn of(history: &History, ops: &[OpId]) -> Vec<Event> {
    let ops = &ops[..ops.len().min(SHOWN)];
    let holds = history.holds().iter().filter(|hold| ops.contains(&hold.op));
    holds.take(SHOWN).flat_map(|hold| [granted(hold), ended(hold)]).collect()
}

/// Counts a violation for each acknowledged write under `key` whose operation is not in `logged`,
/// the operations that the resource's own log contains.
pub(crate) fn count_lost_writes(
    history: &History,
    key: u32,
    logged: &HashSet<OpId>,
    tally: &mut Tally,
) {
    let confirmed = history.holds_of(key).iter().filter(|hold| hold.wrote != 0);
    let missing: Vec<OpId> =
        confirmed.map(|hold| hold.op).filter(|op| !logged.contains(op)).collect();
    let Some(first) = missing.first() else { return };
    // These writes are not in the log, so they have not been counted as opportunities yet.
    tally.add_opportunities(missing.len() as u64);
    tally.violation(missing.len() as u64, || {
        let what = text!("writes-missing", count = missing.len(), what = Named(*first));
        (what, of(history, &missing))
    });
}
