//! A20: the lease had ended before it was handed out.

use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Millis, Named, Tally, granted};
use crate::history::event::Released;
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};

/// Compares when acquire returned with until when the lease is good. *Exposures* are grants.
pub(crate) struct GrantBornDead;

impl Checker for GrantBornDead {
    fn kind(&self) -> ViolationKind {
        ViolationKind::GrantBornDead
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        tally.expose(history.holds.len() as u64);
        let dead = |hold: &&Hold| hold.start >= hold.valid_until() && !had_it_after_all(hold);
        for hold in history.holds.iter().filter(dead) {
            tally.breach_at(hold.start, || {
                let what = format!(
                    "the lease of {} on key {} had expired {} before acquire returned",
                    Named(hold.op),
                    hold.key,
                    Millis(hold.start - hold.valid_until())
                );
                (what, vec![granted(hold)])
            });
        }
        tally.conclude(history, "no acquisition")
    }
}

/// Whether the answer came after the end of the lease, and the server, which began to count when the request arrived, still kept the lock
/// for its holder when he gave it back.
fn had_it_after_all(hold: &Hold) -> bool {
    hold.release == Released::Removed as u8 && hold.request_sent() <= hold.valid_until()
}
