//! A4: a release removed somebody else's grant.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Named, Tally, granted, released, reported};
use crate::history::event::{Event, Released};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};

/// Convicts a release that reported a removal although its own grant had been replaced before it left.
///
/// If the request of a later grant was sent after ours had returned, and that grant returned before we called release,
/// then the lock service replaced our grant by the other in between: what our release removed was not ours. Both
/// instants were read on the callers' side of the request, so a slow network cannot make an innocent release guilty; nor
/// can clocks that differ, because the order must be longer than they do.
/// *Exposures* are contended exclusive grants whose release said whether it removed anything.
pub(crate) struct NonOwnerRelease;

impl Checker for NonOwnerRelease {
    fn kind(&self) -> ViolationKind {
        ViolationKind::NonOwnerRelease
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let margin = |one, other| history.margin(one, other);
        for (holds, _) in by_key(&history.holds, &history.waits) {
            for (place, hold) in holds.iter().enumerate() {
                let told = reported(hold, Released::Removed) || reported(hold, Released::NotHeld);
                tally.expose(u64::from(history.is_exposed(hold) && hold.is_exclusive() && told));
                if reported(hold, Released::Removed)
                    && let Some(successor) = hold.successor(&holds[place + 1..], margin)
                {
                    tally
                        .by(history.clocks.proof(hold.op, successor.op))
                        .breach_at(hold.release_call().unwrap_or(hold.end()), || {
                            tell(hold, successor)
                        });
                }
            }
        }
        tally.conclude(history, "no release of a contended lock reported its effect")
    }
}

fn tell(hold: &Hold, successor: &Hold) -> (String, Vec<Event>) {
    let what = format!(
        "the release of {} removed another client's lock on key {}: {} had acquired it in between",
        Named(hold.op),
        hold.key,
        Named(successor.op)
    );
    let mut evidence = vec![granted(hold), granted(successor)];
    evidence.extend(released(hold));
    (what, evidence)
}
