//! A8 in a series of numbers: a draw was forgotten, so that a number came twice, out of order, or never.

use std::collections::HashSet;

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Named, Tally};
use crate::history::books::{Numbered, Series};
use crate::history::event::OpId;
use crate::history::verdict::{Finding, ViolationKind};
use crate::workload::numbers::Review;

/// Follows the numbers of each series: each draw must follow from the one before, and the numbers must be used in the
/// order in which they were drawn.
///
/// A number that was drawn and never used is a breach too, unless its operation died, was cancelled or never got an
/// answer: a death between drawing and using leaves a gap under a perfect lock as well. What such operations did is
/// held against nobody. *Exposures* are draws.
pub(crate) struct SerialNumber;

impl Checker for SerialNumber {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostUpdate
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(serials) = &history.aftermath.serials else {
            return tally.undecided(history, "the protected resource could not be read");
        };
        for series in serials {
            judge(history, series, &mut tally);
        }
        tally.conclude(history, "no number was allocated")
    }
}

fn judge(history: &History, series: &Series, tally: &mut Tally) {
    tally.expose(series.drawn.len() as u64);
    let review = Review::of(series, history);
    if let Some(first) = review.out_of_order.first() {
        let count = review.out_of_order.len();
        tally.breach(count as u64, || {
            let what = format!(
                "{}: {count} numbers were allocated twice or used out of order, the first {} by {}",
                series.name,
                first.number,
                Named(first.op)
            );
            let mut shown = vec![first.op];
            shown.extend(others_with(&series.drawn, first));
            (what, evidence::of(history, &shown))
        });
    }
    if let Some(first) = review.gaps.first() {
        let count = review.gaps.len();
        tally.breach(count as u64, || {
            let what = format!(
                "{}: {count} numbers were allocated but never used, the first {} by {}, which ran to completion",
                series.name,
                first.number,
                Named(first.op)
            );
            (what, evidence::of(history, &[first.op]))
        });
    }
    let booked: HashSet<OpId> = series.drawn.iter().map(|drawn| drawn.op).collect();
    evidence::forgotten(history, series.key, &booked, tally);
}

/// Who else drew the number of `one`.
fn others_with(drawn: &[Numbered], one: &Numbered) -> Option<OpId> {
    drawn.iter().find(|it| it.number == one.number && it.op != one.op).map(|it| it.op)
}
