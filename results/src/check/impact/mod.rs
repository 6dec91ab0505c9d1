//! Measures the impact of the faults of a trial.
//!
//! For availability, `outage` finds the gaps between acquisitions, over all clients or on each side
//! of a partition. After the `resumption`, `blockages` finds the keys and instances that were still not
//! served. For safety, `causes` decides whether each overlap was a double grant or an overrun. `measure`
//! merges all of them into one `Impact`.

mod blockages;
mod causes;
pub(super) mod outage;
pub(super) mod resumption;
#[cfg(test)]
mod tests;

use history::event::{Nanos, OpId, Released};
use history::operation::Operation;
use history::trial::TrialFacts;
use history::verdict::Finding;
use text::order::Ordered;

use crate::analysis::checker::History;
use crate::analysis::partition::{Partition, PartitionSide, refused};
use crate::check::impact::blockages::ServerFault;
use crate::check::impact::outage::{Acquires, Gap, outage};
use crate::check::trial_result::TrialMetrics;
use crate::metrics::impact::{Impact, Side, Span};
use crate::metrics::partial_outage::PartialOutage;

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

/// The combined impact of the injections of a trial.
struct Measured {
    impact: Impact,
    partial_outage: Option<PartialOutage>,
}

/// Adds the impact of the confirmed injections to `metrics`.
pub(super) fn add(
    metrics: &mut TrialMetrics,
    facts: &TrialFacts,
    history: &History,
    findings: &[Finding],
    losses: &[Loss],
) {
    if let Some(measured) = measure(facts, history, findings, losses) {
        metrics.impact = Some(measured.impact);
        metrics.partial_outage = measured.partial_outage;
    }
}

/// Measures the combined impact of all injections; `None` if none was confirmed.
fn measure(
    facts: &TrialFacts,
    history: &History,
    findings: &[Finding],
    losses: &[Loss],
) -> Option<Measured> {
    let mut server_faults = Vec::new();
    let injections = history.injections.iter().ordered_by_key(|it| it.effective_at());
    let impacts = injections.filter_map(|injection| {
        let (begun, _) = injection.active_interval()?;

        let partition = Partition::of(injection);
        let measure_side = |which| Some(side(history, partition?, which, losses));
        let (minority, _) = measure_side(PartitionSide::Minority).unzip();
        let (majority, gap) = measure_side(PartitionSide::Majority).unzip();
        let gap = gap.unwrap_or_else(|| outage(injection, history));
        server_faults.extend(ServerFault::of(injection, gap, history));

        Some(Impact {
            refused: refused(injection, history).into(),
            outage: gap.map(|gap| gap.length),
            minority,
            majority,
            first_acquisition_us: gap.and_then(|_| first_acquisition_us(history, partition, begun)),
            ..Impact::default()
        })
    });
    let availability = impacts.reduce(Impact::merge)?;

    let blockages = blockages::find(facts, history, &server_faults);
    let learned = losses.iter().map(|loss| (loss.op, loss.learned)).collect();
    let impact = availability
        .merge(Impact { outage: blockages.outage, ..Impact::default() })
        .merge(causes::count(facts, history, findings, &learned));
    Some(Measured { impact, partial_outage: blockages.partial })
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

/// What the clients on one side of `partition` saw, and their longest gap.
fn side(
    history: &History,
    partition: Partition<'_>,
    which: PartitionSide,
    losses: &[Loss],
) -> (Side, Option<Gap>) {
    let Partition { cut, from, .. } = partition;
    let here = |op| partition.side_of(op) == which;

    let acquires = Acquires::of(history, here);
    let (requests, served) = acquires.served(from, cut.healed);
    let new_acquisitions =
        history.holds().iter().filter(|hold| here(hold.op) && partition.is_new(hold)).count()
            as u64;
    let losses =
        losses.iter().filter(|loss| here(loss.op) && (loss.acquired..loss.learned).contains(&from));

    let gap = acquires.longest_gap(from, cut.healed);
    let side = Side {
        requests,
        served,
        new_acquisitions,
        granting_injections: new_acquisitions.min(1),
        outage: gap.map(|gap| gap.length),
        recovery: acquires.gaps(cut.healed).next().map(|gap| gap.length),
        loss_notice: losses.map(|loss| Span::of(loss.learned - from, false)).reduce(Span::worst),
    };
    (side, gap)
}

/// The time that all clients together spent in acquire between `from` and `to`.
pub(super) fn waiting_time(history: &History, (from, to): (Nanos, Nanos)) -> Nanos {
    let granted = history.holds().iter().map(|hold| (hold.wait_start(), hold.start));
    let acquires = granted.chain(history.waits().iter().map(|wait| (wait.from, wait.to)));
    acquires
        .map(|(called, returned)| returned.min(to).saturating_sub(called.max(from)))
        .fold(0, Nanos::saturating_add)
}
