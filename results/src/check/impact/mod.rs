//! Measures the impact of the faults of a trial.

mod causes;
pub(super) mod outage;
#[cfg(test)]
mod tests;

use crate::analysis::checker::History;
use crate::analysis::partition::{Partition, refused};
use crate::check::impact::outage::{Acquires, outage};
use crate::history::event::{Nanos, OpId, Released};
use crate::history::operation::Operation;
use crate::history::trial::TrialFacts;
use crate::history::verdict::Finding;
use crate::metrics::impact::{Impact, Side, Span};

/// A holder that learned of the loss of its lock.
pub(super) struct Loss {
    op: OpId,
    acquired: Nanos,
    learned: Nanos,
}

impl Loss {
    #[inline]
    pub(super) fn of(operation: &Operation) -> Option<Self> {
        let learned = match operation.told_of_loss {
            0 if operation.release == Some(Released::NotHeld) => operation.release_return,
            0 => return None,
            signalled => signalled,
        };
        Some(Self { op: operation.op, acquired: operation.acquire_return, learned })
    }
}

/// Measures the combined impact of all injections; `None` if none was confirmed.
pub(super) fn measure(
    facts: &TrialFacts,
    history: &History,
    findings: &[Finding],
    losses: &[Loss],
) -> Option<Impact> {
    let each = history.injections.iter().filter_map(|injection| {
        injection.active_interval()?;
        let [minority, majority] = [true, false]
            .map(|minority| Some(side(history, Partition::of(injection)?, minority, losses)));
        let outage = match majority {
            Some(side) => side.outage,
            None => outage(injection, history).map(|gap| gap.length),
        };
        Some(Impact {
            refused: refused(injection, history).into(),
            outage,
            minority,
            majority,
            ..Impact::default()
        })
    });
    let learned = losses.iter().map(|loss| (loss.op, loss.learned)).collect();
    Some(each.reduce(Impact::merge)?.merge(causes::count(facts, history, findings, &learned)))
}

fn side(history: &History, partition: Partition<'_>, minority: bool, losses: &[Loss]) -> Side {
    let Partition { cut, from, .. } = partition;
    let here = |op| cut.isolates(op) == minority;
    let acquires = Acquires::of(history, here);
    let (requests, served) = acquires.served(from, cut.healed);
    let new_acquisitions =
        history.holds().iter().filter(|hold| here(hold.op) && partition.is_new(hold)).count()
            as u64;
    let losses =
        losses.iter().filter(|loss| here(loss.op) && (loss.acquired..loss.learned).contains(&from));
    Side {
        requests,
        served,
        new_acquisitions,
        granting_injections: new_acquisitions.min(1),
        outage: acquires.longest_gap(from, cut.healed).map(|gap| gap.length),
        recovery: acquires.gaps(cut.healed).next().map(|gap| gap.length),
        loss_notice: losses.map(|loss| Span::of(loss.learned - from, false)).reduce(Span::worst),
    }
}

/// The time that all clients together spent in acquire between `from` and `to`.
pub(super) fn waiting_time(history: &History, (from, to): (Nanos, Nanos)) -> Nanos {
    let granted = history.holds().iter().map(|hold| (hold.wait_start(), hold.start));
    let all = granted.chain(history.waits().iter().map(|wait| (wait.from, wait.to)));
    all.map(|(called, returned)| returned.min(to).saturating_sub(called.max(from)))
        .fold(0, Nanos::saturating_add)
}
