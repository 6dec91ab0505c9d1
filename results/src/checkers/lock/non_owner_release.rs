//! Violation A4 (see `docs/correctness.md`): a release removed another client's lock.

use history::event::{Event, Released};
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, granted, named, released, reported};

/// Counts releases that reported a removal although the client's own lock had been replaced before
/// the release was sent.
///
/// Suppose B's successful request was sent after A's acquire returned, and B's acquire returned
/// before A called release. The server then replaced A's lock with B's in between, so whatever A's
/// release removed was not A's lock. All these times are taken by the clients, so network delay
/// cannot cause a false violation. Clock skew cannot either, because the times must differ by at
/// least the maximum error between the two clients' clocks.
///
/// The opportunities for a violation are contended exclusive holds whose release reported whether
/// it removed anything.
pub(crate) struct NonOwnerRelease;

impl Checker for NonOwnerRelease {
    fn kind(&self) -> ViolationKind {
        ViolationKind::NonOwnerRelease
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let margin = |one, other| history.margin(one, other);
        for (holds, _) in by_key(history.holds(), history.waits()) {
            for (index, hold) in holds.iter().enumerate() {
                let reported_effect =
                    reported(hold, Released::Removed) || reported(hold, Released::NotHeld);
                if history.is_opportunity(hold) && hold.is_exclusive() && reported_effect {
                    tally.add_opportunities(1);
                }

                if reported(hold, Released::Removed)
                    && let Some(successor) = hold.successor(&holds[index + 1..], margin)
                {
                    tally
                        .by(history.clocks.proof(hold.op, successor.op))
                        .violation_at(hold.release_call().unwrap_or(hold.end()), || {
                            describe(hold, successor)
                        });
                }
            }
        }
        tally.conclude(history, &message!("unknown-no-release-effect"))
    }
}

fn describe(hold: &Hold, successor: &Hold) -> (Message, Vec<Event>) {
    let what = message!(
        "non-owner-release",
        what = named(hold.op),
        count_key = hold.key,
        what2 = named(successor.op)
    );
    let mut evidence = vec![granted(hold), granted(successor)];
    evidence.extend(released(hold));
    (what, evidence)
}
