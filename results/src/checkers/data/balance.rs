//! Violation A8 (see `docs/correctness.md`) for accounts: a balance was overwritten, or a transfer
//! was only half applied.

use history::books::Account;
use history::event::OpId;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Tally, named};
use crate::workload::transfers::{Overwritten, Review};

/// Checks that each write of a balance was based on the previous one, and that each transfer has
/// both halves.
///
/// A half-applied transfer is a violation unless its operation died, was cancelled or got no reply,
/// because a crash between the two writes tears a transfer even under a correct lock. Anomalies
/// caused by such operations are excused. The opportunities for a violation are balance writes.
pub(crate) struct Balance;

impl Checker for Balance {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostUpdate
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(accounts) = &history.aftermath.accounts else {
            return tally.undecided(history, &message!("unknown-resources-unreadable"));
        };

        let review = Review::all(history);
        for overwritten in &*review.overwritten {
            let ops = [overwritten.before, overwritten.after].into_iter().flatten();
            let ops: Vec<OpId> = ops.map(|step| step.op).collect();
            tally.violation(1, || (describe(accounts, overwritten), evidence::of(history, &ops)));
        }
        for half in &*review.halves {
            tally.violation(1, || {
                let what = message!("transfer-half-applied", what = named(*half));
                (what, evidence::of(history, &[*half]))
            });
        }

        for account in accounts {
            tally.add_opportunities(account.moves.len() as u64);
            let logged = account.moves.iter().map(|step| step.op).collect();
            evidence::count_lost_writes(history, account.key, &logged, &mut tally);
        }
        tally.conclude(history, &message!("unknown-no-transfer"))
    }
}

fn describe(accounts: &[Account], Overwritten { account, before, after }: &Overwritten) -> Message {
    let account = &accounts[*account];
    let held = before.map_or(account.initial, |before| before.left);
    let name = &account.name;
    let what = match before {
        Some(before) => {
            message!("balance-after", what_name = name, count = held, what = named(before.op))
        }
        None => message!("balance-initial", what_name = name, count = held),
    };

    match after {
        Some(after) => message!(
            "balance-overwritten",
            what,
            what2 = named(after.op),
            count_read = after.seen,
            count_written = after.left
        ),
        None => message!("balance-final", what, count = account.balance),
    }
}
