//! Violation A5 (see `docs/correctness.md`): a holder used a lost lock and was never notified.

use history::event::{Event, Released, flags};
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, granted, named, released, reported};

/// Counts holders that wrote, or released "successfully", after another client had taken over their
/// lock, and whose client had signalled no loss by the time of the release. The opportunities for a
/// violation are contended exclusive acquisitions.
pub(crate) struct LossUnnoticed;

impl Checker for LossUnnoticed {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LossUnnoticed
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let margin = |one, other| history.margin(one, other);
        for (holds, _) in by_key(history.holds(), history.waits()) {
            for (index, hold) in holds.iter().enumerate() {
                if history.is_opportunity(hold) && hold.is_exclusive() {
                    tally.add_opportunities(1);
                }

                let Some(next) = hold.successor(&holds[index + 1..], margin) else { continue };
                if hold.has(flags::LOSS_SIGNALLED) {
                    continue;
                }

                let wrote = next.entered != 0 && hold.wrote > next.entered;
                if wrote || reported(hold, Released::Removed) {
                    tally
                        .by(history.clocks.proof(hold.op, next.op))
                        .violation_at(next.start, || describe(hold, next, wrote));
                }
            }
        }
        tally.conclude(history, &message!("unknown-no-contended-acquisition"))
    }
}

/// Describes how `hold` used the lock after `next` had taken it over: it `wrote`, or else released.
fn describe(hold: &Hold, next: &Hold, wrote: bool) -> (Message, Vec<Event>) {
    let what = named(hold.op);
    let count_key = hold.key;
    let what2 = named(next.op);

    let what = if wrote {
        message!("loss-unnoticed-wrote", what, count_key, what2)
    } else {
        message!("loss-unnoticed-released", what, count_key, what2)
    };
    (what, [granted(hold), granted(next)].into_iter().chain(released(hold)).collect())
}
