//! A13: more holders than permits, or another number of permits in the end than at the beginning.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::overlaps::more_are_good;
use crate::analysis::tally::{Named, Tally, ended, epsilon, granted};
use crate::history::event::Event;
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};
use crate::workload::permits::{Inside, excused, scarce, sweep};

/// Counts every grant with which more definite holds of one key lasted at the same time than there are permits.
///
/// Then it holds the permits that could be had after everything had come to rest against those of the beginning: one more
/// is a breach, and so is one less, unless an operation died, was cancelled or got no answer that may have it still.
/// *Exposures* are grants that came while more operations wanted a permit than there are.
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
        for (holds, waits) in by_key(&history.holds, &history.waits) {
            tally.expose(scarce(holds, waits, self.limit));
            sweep(holds, epsilon(history), |hold, inside| {
                if inside.len() > self.limit as usize {
                    let holds = inside.iter().map(|other| other.0.0);
                    let within = more_are_good(holds, hold.start, self.limit as usize);
                    tally.overlap(hold.start, within, || self.tell(hold, inside));
                }
            });
        }
        self.count_again(history, &mut tally);
        tally.conclude(history, "demand never exceeded the number of permits")
    }
}

impl PermitOverIssue {
    /// Compares the end with the beginning.
    fn count_again(&self, history: &History, tally: &mut Tally) {
        for pool in history.aftermath.permits.iter().flatten() {
            let (Some(free), limit) = (pool.free, u64::from(self.limit)) else { continue };
            let gone = match limit.saturating_sub(free) {
                0 => 0,
                missing => missing.saturating_sub(excused(history, pool.key)),
            };
            let off = free.saturating_sub(limit).max(gone);
            if off > 0 {
                let what = format!(
                    "key {} started with {limit} permits and had {free} after all operations ended",
                    pool.key
                );
                tally.breach(off, || (what, Vec::new()));
            }
        }
    }

    fn tell(&self, hold: &Hold, inside: &Inside<'_>) -> (String, Vec<Event>) {
        let what = format!(
            "{} acquired a permit for key {} while {} others held one, with a limit of {}",
            Named(hold.op),
            hold.key,
            inside.len() - 1,
            self.limit
        );
        // The one whose permit came back first: had it been back, there would have been room.
        let other = inside.iter().map(|other| other.0.0).filter(|other| other.op != hold.op);
        let first = other.min_by_key(|other| (other.end(), other.op));
        (what, first.into_iter().chain([hold]).flat_map(|one| [granted(one), ended(one)]).collect())
    }
}
