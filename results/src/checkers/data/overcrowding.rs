//! Violation A10 (see `docs/correctness.md`) for a concurrency limit: too many clients were inside
//! a resource at once, according to the resource store's sequence numbers.

use std::cmp::Reverse;

use history::event::Event;
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::tally::{Tally, ended, granted, named};
use crate::workload::permits::{over_issue_opportunities, visit};

/// Counts the clients that entered a resource that was already at its limit.
///
/// A visit lasts from the sequence number of its entry to that of its recorded end, so no clock is
/// involved. Unfinished visits are ignored. The opportunities for a violation are acquisitions made
/// while demand exceeded the limit, as for `permit-over-issue`.
pub(crate) struct Overcrowding {
    /// The maximum number of concurrent clients.
    pub(crate) limit: u32,
}

impl Checker for Overcrowding {
    fn kind(&self) -> ViolationKind {
        ViolationKind::OverAdmission
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        for (holds, _) in by_key(history.holds(), history.waits()) {
            visit(holds, |visitor, others| {
                if others.len() >= self.limit as usize {
                    tally.violation_at(visitor.start, || {
                        let first = others.peek().map(|Reverse((_, op))| *op);
                        self.describe(visitor, holds.iter().find(|hold| Some(hold.op) == first))
                    });
                }
            });
        }

        let Some(exposures) = over_issue_opportunities(history, self.limit) else {
            return tally.undecided(history, &history.clocks.unresolved());
        };
        tally.add_opportunities(exposures);
        tally.conclude(history, &message!("unknown-capacity-not-exceeded"))
    }
}

impl Overcrowding {
    fn describe(&self, visitor: &Hold, other: Option<&Hold>) -> (Message, Vec<Event>) {
        let what = message!(
            "resource-overcrowded",
            what = named(visitor.op),
            count_key = visitor.key,
            count_step = visitor.entered,
            count = self.limit
        );
        let shown = other.into_iter().chain([visitor]);
        (what, shown.flat_map(|hold| [granted(hold), ended(hold)]).collect())
    }
}
