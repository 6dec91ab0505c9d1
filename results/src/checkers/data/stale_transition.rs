//! Violation A8 (see `docs/correctness.md`) for state machines: a transition from a stale state
//! overwrote another.

use history::books::OrderFile;
use history::event::OpId;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Tally, named};
use crate::workload::transitions::{Review, Stale};

/// Checks that the first transition of each order starts in state 0, and each later one in the
/// state that the previous one wrote.
///
/// Operations that died, were cancelled or got no reply are excused. The opportunities for a
/// violation are transitions.
pub(crate) struct StaleTransition;

impl Checker for StaleTransition {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostUpdate
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(files) = &history.aftermath.orders else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };

        for (file, review) in files.iter().zip(&*Review::all(history)) {
            tally.add_opportunities(file.transitions.len() as u64);
            for stale in &*review.stale {
                tally.violation(1, || {
                    let ops = stale.before.map(|before| before.op).into_iter();
                    let ops: Vec<OpId> = ops.chain([stale.step.op]).collect();
                    (describe(file, stale), evidence::of(history, &ops))
                });
            }

            let logged = file.transitions.iter().map(|step| step.op).collect();
            evidence::count_lost_writes(history, file.key, &logged, &mut tally);
        }
        tally.conclude(history, &message!("unknown-no-transition"))
    }
}

fn describe(file: &OrderFile, stale: &Stale) -> Message {
    let state_name = |state: u64| {
        let known = usize::try_from(state).ok().and_then(|state| file.states.get(state));
        known.map_or("unknown", String::as_str)
    };

    let Stale { step, before } = stale;
    let to = state_name(step.to);
    let from = state_name(step.from);
    let current = state_name(before.map_or(0, |before| before.to));
    let count = step.order;
    let name = &file.name;
    let what = named(step.op);

    match before {
        Some(before) => message!(
            "order-of-other-overwritten",
            count,
            what_name = name,
            to,
            what,
            from,
            current,
            what2 = named(before.op)
        ),
        None => message!("order-overwritten", count, what_name = name, to, what, from, current),
    }
}
