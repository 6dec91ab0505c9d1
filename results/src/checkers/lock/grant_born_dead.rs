//! Violation A20 (see `docs/correctness.md`): the lease had expired before acquire returned.

use history::event::Released;
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::message;

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Millis, Tally, granted, named};

/// Finds acquisitions whose lease had already expired when acquire returned. Every acquisition
/// counts as an opportunity for this violation; without any, the verdict is `unknown`.
pub(crate) struct GrantBornDead;

impl Checker for GrantBornDead {
    fn kind(&self) -> ViolationKind {
        ViolationKind::GrantBornDead
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        tally.add_opportunities(history.holds().len() as u64);

        let dead = |hold: &&Hold| hold.start >= hold.valid_until() && !held_until_release(hold);
        for hold in history.holds().iter().filter(dead) {
            tally.violation_at(hold.start, || {
                let what = message!(
                    "grant-born-dead",
                    what = named(hold.op),
                    count_key = hold.key,
                    time = Millis(hold.start - hold.valid_until())
                );
                (what, vec![granted(hold)])
            });
        }
        tally.conclude(history, &message!("unknown-no-acquisition"))
    }
}

/// Whether the release found the lock still held although the acquire reply arrived after the lease
/// end that the client computed. The server starts the lease only when the request arrives, so the
/// lease was still valid there and this is not a violation.
fn held_until_release(hold: &Hold) -> bool {
    hold.release == Released::Removed as u8 && hold.request_sent() <= hold.valid_until()
}
