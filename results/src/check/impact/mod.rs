//! Measures the impact of the faults of a trial.
//!
//! For availability, `outage` finds the gaps between acquisitions, over all clients or on each side
//! of a partition. For safety, `causes` decides whether each overlap was a double grant or an
//! overrun. `measure` merges both into one `Impact`.

mod causes;
pub(super) mod outage;
#[cfg(test)]
mod tests;

use crate::analysis::checker::History;
use crate::analysis::partition::{Partition, PartitionSide, refused};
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
    let impacts = history.injections.iter().filter_map(|injection| {
        let (begun, _) = injection.active_interval()?;

        let partition = Partition::of(injection);
        let measure_side = |which| Some(side(history, partition?, which, losses));
        let minority = measure_side(PartitionSide::Minority);
        let majority = measure_side(PartitionSide::Majority);
        let outage = match majority {
            Some(side) => side.outage,
            None => outage(injection, history).map(|gap| gap.length),
        };

        Some(Impact {
            refused: refused(injection, history).into(),
            outage,
            minority,
            majority,
            first_acquisition_us: outage
                .and_then(|_| first_acquisition_us(history, partition, begun)),
            ..Impact::default()
        })
    });
    let availability = impacts.reduce(Impact::merge)?;

    let learned = losses.iter().map(|loss| (loss.op, loss.learned)).collect();
    Some(availability.merge(causes::count(facts, history, findings, &learned)))
}

/// The time from `begun` to the next acquisition; on the majority side if there is a `partition`.
fn first_acquisition_us(
    history: &History,
    partition: Option<Partition<'_>>,
    begun: Nanos,
) -> Option<u64> {
    let counts = |op| partition.is_none_or(|it| it.side_of(op) == PartitionSide::Majority);
    let later = history.holds().iter().filter(|hold| hold.start > begun && counts(hold.op));
    later.map(|hold| (hold.start - begun) / 1_000).min()
}

/// What the clients on one side of `partition` saw.
fn side(
    history: &History,
    partition: Partition<'_>,
    which: PartitionSide,
    losses: &[Loss],
) -> Side {
    let Partition { cut, from, .. } = partition;
    let here = |op| partition.side_of(op) == which;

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
    let acquires = granted.chain(history.waits().iter().map(|wait| (wait.from, wait.to)));
    acquires
        .map(|(called, returned)| returned.min(to).saturating_sub(called.max(from)))
        .fold(0, Nanos::saturating_add)
}
