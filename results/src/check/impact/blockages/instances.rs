//! Finds the times in which every acquire of an instance failed, as when it keeps using a dead server.

use history::event::{Nanos, OpId, flags};
use history::paging::array::Paged;
use text::order::Order;

use super::found::Found;
use super::trial::Trial;
use crate::metrics::partial_outage::{Blocked, Reason};

/// An acquire that failed.
#[derive(Clone, Copy)]
struct Failure {
    instance: u32,
    from: Nanos,
    to: Nanos,
    /// Whether the servers answered its instance before the next failure.
    is_last: bool,
}

/// The blockages of all instances, by their start.
pub(super) fn find(trial: &Trial<'_>) -> Vec<Found> {
    let history = trial.history;
    let instance = |op: OpId| op.worker() / trial.workers_per_instance;

    let failed = history
        .waits()
        .iter()
        .filter(|wait| wait.flags & flags::ACQUIRE_FAILED != 0 && trial.is_evidence(wait));
    let failures = failed.map(|it| Failure {
        instance: instance(it.op),
        from: it.from,
        to: it.to,
        is_last: false,
    });
    let mut failures = failures.collect::<Paged<_>>().sorted_by_key(|it| (it.instance, it.to));

    let granted = history.holds().iter().map(|hold| (instance(hold.op), hold.start));
    let denied = history.waits().iter().filter(|wait| {
        !wait.perhaps && wait.flags & (flags::ACQUIRE_FAILED | flags::CONTENDER) == 0
    });
    for answer in granted.chain(denied.map(|wait| (instance(wait.op), wait.to))) {
        let earlier = failures.partition_point(|it| (it.instance, it.to) < answer);
        if let Some(last) = failures[..earlier].last_mut() {
            last.is_last |= last.instance == answer.0;
        }
    }

    let series = failures.chunk_by(|one, next| !one.is_last && one.instance == next.instance);
    let mut found: Vec<Found> = series.filter_map(|series| blockage(series, trial)).collect();
    found.order_by_key(|it| it.from);
    found
}

/// The blockage that a `series` of failures shows; `None` unless it began under a fault of the servers,
/// and went on while other instances were served.
fn blockage(series: &[Failure], trial: &Trial<'_>) -> Option<Found> {
    let (first, last) = series.first().zip(series.last())?;
    let fault = trial.cause(first.to, last.to)?;
    series.iter().filter(|it| it.from >= fault.resumed()).nth(1)?;

    Some(Found {
        blocked: Blocked::Instance(first.instance),
        from: first.from.max(fault.begun),
        to: last.to,
        is_proved: true,
        outlasts_resumption: true,
        is_unfinished: !last.is_last,
        reason: Reason::Errors,
    })
}
