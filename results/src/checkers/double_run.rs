//! A15: a job ran more than once for one tick.

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Named, Tally};
use crate::history::verdict::{Finding, ViolationKind};
use crate::workload::jobs::Review;

/// Counts the runs of each job and tick that took effect, beyond the first.
///
/// A run that was given up or cut short before its effect is none, so that another may run the tick again; one whose
/// caller died, was cancelled or never got an answer accuses nobody. *Exposures* are ticks that were run.
pub(crate) struct DoubleRun;

impl Checker for DoubleRun {
    fn kind(&self) -> ViolationKind {
        ViolationKind::DoubleRun
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(jobs) = &history.aftermath.jobs else {
            return tally.undecided(history, "the protected resource could not be read");
        };
        for job in jobs {
            let review = Review::of(job, history);
            tally.expose(review.ticks);
            for doubled in &review.doubled {
                tally.breach(1, || {
                    let (first, again) = (doubled.first, doubled.again);
                    let how = if doubled.overlapping { "at the same time" } else { "afterwards" };
                    let what = format!(
                        "{} was run for tick {} by {}, and {how} by {}",
                        job.name,
                        first.tick,
                        Named(first.op),
                        Named(again.op)
                    );
                    (what, evidence::of(history, &[first.op, again.op]))
                });
            }
        }
        tally.conclude(history, "no job ran")
    }
}
