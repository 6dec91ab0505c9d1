//! A10 at a resource that stands only so many: more of them were there at one time, by the steps of the witness.

use std::cmp::Reverse;

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Named, Tally, ended, granted};
use crate::history::event::Event;
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};
use crate::workload::permits::{scarce, visit};

/// Counts every visitor who came when as many as the resource stands were there already.
///
/// A visit lasts from the step in which the witness let the caller in to the one in which it noted that the visit was over.
/// So no clock is asked; a visitor who never came to the end of its visit counts for nobody. *Exposures* are as for permits.
pub(crate) struct Overcrowding {
    /// How many the resource stands at one time.
    pub(crate) limit: u32,
}

impl Checker for Overcrowding {
    fn kind(&self) -> ViolationKind {
        ViolationKind::OverAdmission
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        for (holds, _) in by_key(&history.holds, &history.waits) {
            visit(holds, |visitor, others| {
                if others.len() >= self.limit as usize {
                    tally.breach_at(visitor.start, || {
                        let first = others.peek().map(|Reverse((_, op))| *op);
                        self.tell(visitor, holds.iter().find(|hold| Some(hold.op) == first))
                    });
                }
            });
        }
        let Some(exposures) = scarce(history, self.limit) else {
            return tally.undecided(history, &history.clocks.unresolved());
        };
        tally.expose(exposures);
        tally.conclude(history, "demand never exceeded the resource's capacity")
    }
}

impl Overcrowding {
    fn tell(&self, visitor: &Hold, other: Option<&Hold>) -> (String, Vec<Event>) {
        let what = format!(
            "{} entered resource {} in step {}, while {} or more clients were already inside",
            Named(visitor.op),
            visitor.key,
            visitor.entered,
            self.limit
        );
        (
            what,
            other.into_iter().chain([visitor]).flat_map(|one| [granted(one), ended(one)]).collect(),
        )
    }
}
