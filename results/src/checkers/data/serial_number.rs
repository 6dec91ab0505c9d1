//! Violation A8 (see `docs/correctness.md`) for serial numbers: a lost increment caused a number to
//! be duplicated, reordered or skipped.

use history::books::{Numbered, Series};
use history::event::OpId;
use history::verdict::{Finding, ViolationKind};
use text::message::message;

use crate::analysis::checker::{Checker, History};
use crate::analysis::evidence;
use crate::analysis::tally::{Tally, named};
use crate::workload::numbers::Review;

/// Checks that each allocated number follows the previous one, and that numbers are used in the
/// order of allocation.
///
/// A number that was allocated but never used is also a violation, unless its operation died, was
/// cancelled or got no reply: a crash between allocation and use leaves a gap even under a correct
/// lock. Anomalies caused by such operations are excused. The opportunities for a violation are
/// allocations.
pub(crate) struct SerialNumber;

impl Checker for SerialNumber {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostUpdate
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let Some(serials) = &history.aftermath.serials else {
            return tally.undecided(history, &message!("unknown-resource-unreadable"));
        };
        for (series, review) in serials.iter().zip(&*Review::all(history)) {
            check_series(history, series, review, &mut tally);
        }
        tally.conclude(history, &message!("unknown-no-number"))
    }
}

fn check_series(history: &History, series: &Series, review: &Review, tally: &mut Tally) {
    tally.add_opportunities(series.drawn.len() as u64);

    if let Some(first) = review.out_of_order.first() {
        let count = review.out_of_order.len();
        tally.violation(count as u64, || {
            let what = message!(
                "numbers-out-of-order",
                what_name = series.name,
                count,
                count_first = first.number,
                what = named(first.op)
            );
            let mut shown = vec![first.op];
            shown.extend(other_allocator(&series.drawn, first));
            (what, evidence::of(history, &shown))
        });
    }

    if let Some(first) = review.gaps.first() {
        let count = review.gaps.len();
        tally.violation(count as u64, || {
            let what = message!(
                "numbers-unused",
                what_name = series.name,
                count,
                count_first = first.number,
                what = named(first.op)
            );
            (what, evidence::of(history, &[first.op]))
        });
    }

    let logged = series.drawn.iter().map(|drawn| drawn.op).collect();
    evidence::count_lost_writes(history, series.key, &logged, tally);
}

/// Another operation that allocated the same number as `allocation`.
fn other_allocator(drawn: &[Numbered], allocation: &Numbered) -> Option<OpId> {
    drawn.iter().find(|it| it.number == allocation.number && it.op != allocation.op).map(|it| it.op)
}
