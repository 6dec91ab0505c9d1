//! Violation A16 (see `docs/correctness.md`): the server keeps a hold that no client knows of.

use history::event::flags;
use history::trial::Handoff;
use history::verdict::{Finding, Proof, ViolationKind};
use text::message::message;

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::lockouts::{idle, leftover, monopoly};
use crate::analysis::tally::Tally;

/// Counts the periods in which a key was provably held although every client had released it. A key
/// that stayed unavailable without such proof makes the verdict `unknown`. The opportunities for a
/// violation are acquisitions.
pub(crate) struct PhantomHold(pub(crate) Handoff);

impl Checker for PhantomHold {
    fn kind(&self) -> ViolationKind {
        ViolationKind::PhantomHold
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        tally.add_opportunities(history.holds().len() as u64);

        let mut lockouts = idle::find(history, self.0);
        for (holds, waits) in by_key(history.holds(), history.waits()) {
            lockouts.extend(leftover::find(holds));
            if let Some(timeout) = self.0.fifo_timeout_ns {
                lockouts.extend(monopoly::find(history, holds, waits, timeout));
            }
        }

        for lockout in lockouts.iter().filter(|lockout| lockout.proved) {
            let replied = lockout.owner.is_some()
                && lockout.after.is_some_and(|it| it.has(flags::STILL_HELD));
            tally
                .by(if replied { Proof::Server } else { Proof::ClockBounds })
                .violation_at(lockout.from, || lockout.describe(history));
        }

        match lockouts.iter().find(|lockout| !lockout.proved) {
            Some(suspected) => {
                let (reason, _) = suspected.describe(history);
                tally.undecided(history, &reason)
            }
            None => tally.conclude(history, &message!("unknown-no-acquisition")),
        }
    }
}
