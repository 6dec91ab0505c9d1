//! Violation A13 (see `docs/correctness.md`): there were more holders than permits, or the number
//! of permits changed.

use std::cmp::Reverse;

use history::event::Event;
use history::hold::Hold;
use history::verdict::{Finding, Proof, ViolationKind};
use text::message::{Message, message};

use crate::analysis::across;
use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::overlaps::valid_leases_exceed;
use crate::analysis::tally::{Tally, ended, epsilon, granted, named};
use crate::workload::permits::{excused, over_issue_opportunities, sweep};

/// Counts the acquisitions that raised the number of clients that certainly held a key above its
/// permits.
///
/// It also compares the permits available after the trial with the initial number. A surplus is a
/// violation. So is a deficit, unless an operation that died, was cancelled or got no reply may
/// still hold the permit. The opportunities for a violation are acquisitions made while demand
/// exceeded the permits.
pub(crate) struct PermitOverIssue {
    /// How many permits each key has.
    pub(crate) limit: u32,
}

impl Checker for PermitOverIssue {
    fn kind(&self) -> ViolationKind {
        ViolationKind::PermitOverIssue
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        for (holds, _) in by_key(history.holds(), history.waits()) {
            self.excess(history, holds, &mut tally);
        }
        self.check_final_count(history, tally.by(Proof::Server));

        let Some(exposures) = over_issue_opportunities(history, self.limit) else {
            return tally.undecided(history, &history.clocks.unresolved());
        };
        tally.add_opportunities(exposures);
        tally.conclude(history, &message!("unknown-permits-not-exceeded"))
    }
}

impl PermitOverIssue {
    /// Counts the acquisitions of one key beyond the limit. Timestamps and the resource store's
    /// sequence numbers may blame different holders for one excess, so only the method that proves
    /// more violations is used.
    fn excess(&self, history: &History, holds: &[Hold], tally: &mut Tally) {
        let limit = self.limit as usize;
        let margin = history.clocks.widest;
        let epsilon = epsilon(history).saturating_add(margin);

        let mut by_sequence = 0;
        let mut by_time = 0;
        across::concurrent(history, holds, |_, others| {
            if others.len() >= limit {
                by_sequence += 1;
            }
        });
        if by_sequence > 0 {
            sweep(holds, epsilon, |_, active| {
                if active.len() > limit {
                    by_time += 1;
                }
            });
        }

        let mut count = |proof, hold: &Hold, others: &[&Hold]| {
            if others.len() >= limit {
                let holders = others.iter().copied().chain([hold]);
                let at = others.iter().fold(hold.start, |at, other| at.max(other.start));
                let within_lease = valid_leases_exceed(holders, at, margin, limit);
                tally.by(proof).overlap(at, within_lease, || self.describe(hold, others));
            }
        };

        if by_sequence >= by_time.max(1) {
            return across::concurrent(history, holds, |hold, others| {
                count(Proof::Sequence, hold, others);
            });
        }

        let proof = if margin == 0 { Proof::SameClock } else { Proof::ClockBounds };
        sweep(holds, epsilon, |hold, active| {
            if active.len() > limit {
                let others = active
                    .iter()
                    .map(|Reverse(other)| other.hold)
                    .filter(|other| other.op != hold.op);
                count(proof, hold, &others.collect::<Vec<_>>());
            }
        });
    }

    /// Compares the final number of permits with the initial one.
    fn check_final_count(&self, history: &History, tally: &mut Tally) {
        let limit = u64::from(self.limit);
        for pool in history.aftermath.permits.iter().flatten() {
            let Some(free) = pool.free else { continue };
            let surplus = free.saturating_sub(limit);
            let mut deficit = limit.saturating_sub(free);
            if deficit > 0 {
                deficit = deficit.saturating_sub(excused(history, pool.key));
            }

            let miscounted = surplus.max(deficit);
            if miscounted > 0 {
                let what = message!(
                    "permits-miscounted",
                    count_key = pool.key,
                    count_limit = limit,
                    count_free = free
                );
                tally.violation(miscounted, || (what, Vec::new()));
            }
        }
    }

    fn describe(&self, hold: &Hold, others: &[&Hold]) -> (Message, Vec<Event>) {
        let what = message!(
            "permit-over-issue",
            what = named(hold.op),
            count_key = hold.key,
            count = others.len(),
            count_limit = self.limit
        );

        // Show the holder that ended first: had it already released, a permit would have been free.
        let first = others.iter().copied().min_by_key(|other| (other.end(), other.op));
        let shown = first.into_iter().chain([hold]);
        (what, shown.flat_map(|hold| [granted(hold), ended(hold)]).collect())
    }
}
