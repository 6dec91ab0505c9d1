//! What checkers of registers ask a history for: what was confirmed, and how to show whose doing something was.

use std::collections::HashSet;

use crate::analysis::checker::History;
use crate::analysis::tally::{Named, Tally, ended, granted};
use crate::history::event::{Event, OpId};

/// How many of the operations behind one breach are shown.
const SHOWN: usize = 2;

/// When the first few of `ops` held their locks.
pub(crate) fn of(history: &History, ops: &[OpId]) -> Vec<Event> {
    let ops = &ops[..ops.len().min(SHOWN)];
    let holds = history.holds.iter().filter(|hold| ops.contains(&hold.op));
    holds.take(SHOWN).flat_map(|hold| [granted(hold), ended(hold)]).collect()
}

/// Counts the operations whose write under the lock `key` the register confirmed and that stand in none of its books.
pub(crate) fn forgotten(history: &History, key: u32, booked: &HashSet<OpId>, tally: &mut Tally) {
    let confirmed = history.holds_of(key).iter().filter(|hold| hold.wrote != 0);
    let gone: Vec<OpId> = confirmed.map(|hold| hold.op).filter(|op| !booked.contains(op)).collect();
    let Some(first) = gone.first() else { return };
    // Nothing of it was seen, and yet it was confirmed: that was a chance to lose it.
    tally.expose(gone.len() as u64);
    tally.breach(gone.len() as u64, || {
        let what = format!(
            "{} of the acknowledged writes are missing, the first from {}",
            gone.len(),
            Named(*first)
        );
        (what, of(history, &gone))
    });
}
