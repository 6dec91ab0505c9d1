//! Violation A15 (see `docs/correctness.md`): a job ran more than once for one tick (one scheduled
//! occurrence).

use history::books::Job;
use history::event::Event;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Tally, named};
use crate::workload::jobs::{Doubled, Review};

/// Counts the runs that took effect after the first one for the same job and tick.
///
/// A run that never took effect does not count, so another client may run that tick again. Neither
/// does a run whose client died, was cancelled or got no reply, even if it took effect. The
/// opportunities for a violation are ticks that ran.
pub(crate) struct DoubleRun;

impl Checker for DoubleRun {
    fn kind(&self) -> ViolationKind {
        ViolationKind::DoubleRun
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(jobs) = &history.aftermath.jobs else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };

        for (job, review) in jobs.iter().zip(&*Review::all(history)) {
            tally.add_opportunities(review.ticks);
            for doubled in &review.doubled {
                tally.violation(1, || describe(history, job, doubled));
            }
        }
        tally.conclude(history, &message!("unknown-no-job"))
    }
}

fn describe(history: &History, job: &Job, doubled: &Doubled) -> (Message, Vec<Event>) {
    let Doubled { first, again, overlapping } = doubled;
    let name = &job.name;
    let count = first.tick;
    let what = named(first.op);
    let what2 = named(again.op);

    let what = if *overlapping {
        message!("job-run-concurrently", what_name = name, count, what, what2)
    } else {
        message!("job-run-again", what_name = name, count, what, what2)
    };
    (what, evidence::of(history, &[first.op, again.op]))
}
