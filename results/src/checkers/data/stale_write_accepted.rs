//! Violation A2 (see `docs/correctness.md`): the resource accepted a holder's write after serving a
//! later holder.

use history::event::{Event, flags};
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::across;
use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, ended, granted, named};

/// Counts the holders whose last write was applied after a later holder of the same key had
/// accessed the resource.
///
/// An acquisition is later if its request was sent after the other's acquire returned. Accesses are
/// ordered by the resource store's sequence numbers. Only client clocks are used, so a delayed
/// reply cannot cause a false violation.
///
/// The opportunities for a violation are contended holds that accessed the resource.
pub(crate) struct StaleWriteAccepted;

impl Checker for StaleWriteAccepted {
    fn kind(&self) -> ViolationKind {
        ViolationKind::StaleWriteAccepted
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());

        let mut unordered = false;
        for (holds, _) in by_key(history.holds(), history.waits()) {
            // If the clocks cannot tell which of two holds on different hosts came first, a write
            // after the other's access may or may not be stale.
            across::concurrent(history, holds, |later, others| {
                unordered |= others.iter().any(|hold| {
                    let margin = history.clocks.margin(hold.op, later.op);
                    hold.is_exclusive()
                        && later.entered < hold.wrote
                        && later.request_sent().abs_diff(hold.start) < margin
                });
            });

            for (index, hold) in holds.iter().enumerate() {
                if hold.has(flags::SHARED | flags::PERMIT) {
                    continue;
                }
                if history.is_opportunity(hold) && hold.entered != 0 {
                    tally.add_opportunities(1);
                }
                if let Some(later) = overtaken_by(history, hold, &holds[index + 1..]) {
                    tally
                        .by(history.clocks.proof(hold.op, later.op))
                        .violation_at(hold.last_seen(), || describe(hold, later));
                }
            }
        }

        if unordered {
            return tally.undecided(history, &message!("unknown-write-unordered"));
        }
        tally.conclude(history, &message!("unknown-no-contended-access"))
    }
}

/// The first of the `later` holds that was acquired after `hold` and accessed the resource before
/// the write of `hold` was applied.
fn overtaken_by<'a>(history: &History, hold: &Hold, later: &'a [Hold]) -> Option<&'a Hold> {
    if hold.wrote == 0 {
        return None;
    }

    let last = hold.last_seen();
    // A write after the release has no known time, only its sequence number.
    let before_write = |later: &Hold| {
        later.start < last || hold.has(flags::WROTE_AFTER_RELEASE) && later.entered < hold.wrote
    };
    later.iter().take_while(|later| before_write(later)).find(|later| {
        let granted_later =
            later.request_sent() >= hold.start.saturating_add(history.margin(hold.op, later.op));
        later.op != hold.op && granted_later && later.entered != 0 && later.entered < hold.wrote
    })
}

fn describe(hold: &Hold, later: &Hold) -> (Message, Vec<Event>) {
    let what = message!(
        "stale-write-accepted",
        what = named(hold.op),
        count_key = hold.key,
        count_step = hold.wrote,
        what2 = named(later.op),
        count_step2 = later.entered
    );
    let what = if hold.has(flags::WROTE_AFTER_RELEASE) {
        message!("stale-write-after-release", what)
    } else {
        what
    };
    (what, vec![granted(hold), granted(later), ended(hold), ended(later)])
}
