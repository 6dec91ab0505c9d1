//! Finds the times in which a fault kept a client from acquiring a free lock, for example by
//! pausing or disconnecting it.

use std::ops::Range;

use history::event::{Nanos, OpId, flags};
use history::hold::Hold;
use history::injection::Injection;

use crate::analysis::wait::Wait;

/// Whether a fault kept the caller of `op` from reaching a working lock service at any time in
/// `from..to`.
pub(crate) fn is_obstructed(injections: &[Injection], op: OpId, from: Nanos, to: Nanos) -> bool {
    injections.iter().any(|injection| obstructs(injection, op, from, to))
}

/// The parts of `time` in which no fault obstructed the caller of `op`, and no server lacked its
/// replicas or its quorum.
pub(crate) fn unobstructed(
    injections: &[Injection],
    op: OpId,
    time: Range<Nanos>,
) -> Vec<Range<Nanos>> {
    let faults = injections.iter().filter(|it| obstructs(it, op, time.start, time.end));
    let degraded = injections.iter().filter_map(|injection| injection.degraded);
    let obstructions = faults.filter_map(Injection::active_interval).chain(degraded);
    gaps(time.clone(), obstructions.collect())
}

fn obstructs(injection: &Injection, op: OpId, from: Nanos, to: Nanos) -> bool {
    let affected = (injection.workers.is_some() || injection.cut.is_some() || injection.away)
        && injection.concerns(op.worker());
    affected && injection.active_interval().is_some_and(|(begun, ended)| begun < to && from < ended)
}

/// The longest part of `from..to` in which no fault obstructed a client that waited for this key.
/// Any such fault can explain why the key stayed free, because that waiter may have been next in
/// line. Also excluded are the duration of a failed acquire, which may have taken the key and
/// rolled it back, and the time in which the server lacked its replicas or its quorum.
pub(crate) fn longest_unobstructed(
    injections: &[Injection],
    (from, to): (Nanos, Nanos),
    (holds, waits): (&[Hold], &[Wait]),
) -> (Nanos, Nanos) {
    let granted = holds.iter().map(|hold| (hold.op, hold.wait_start(), hold.start));
    let waited = granted.chain(waits.iter().map(|wait| (wait.op, wait.from, wait.to)));
    let clamp = |begun: Nanos, ended: Nanos| (begun.max(from), ended.min(to));
    let obstructs_waiter = |injection: &&Injection| {
        waited.clone().any(|(op, begun, ended)| {
            let (begun, ended) = clamp(begun, ended);
            begun < ended && obstructs(injection, op, begun, ended)
        })
    };

    let faults = injections.iter().filter(obstructs_waiter).filter_map(Injection::active_interval);
    let failed = waits.iter().filter(|wait| wait.flags & flags::ACQUIRE_FAILED != 0);
    let obstructions = faults
        .chain(failed.map(|wait| (wait.from, wait.to)))
        .chain(injections.iter().filter_map(|injection| injection.degraded));

    // Of equally long gaps, the earliest is taken.
    let gaps = gaps(from..to, obstructions.collect()).into_iter().rev();
    gaps.max_by_key(|gap| gap.end - gap.start).map_or((from, from), |gap| (gap.start, gap.end))
}

/// The parts of `time` that none of the `obstructions` covers, in order.
fn gaps(time: Range<Nanos>, mut obstructions: Vec<(Nanos, Nanos)>) -> Vec<Range<Nanos>> {
    obstructions.retain(|(begun, ended)| *begun < time.end && time.start < *ended);
    obstructions.sort_unstable();

    // The empty obstruction at the end closes the last gap.
    let mut gaps = Vec::new();
    let mut free_from = time.start;
    for (begun, ended) in obstructions.into_iter().chain([(time.end, time.end)]) {
        if free_from < begun {
            gaps.push(free_from..begun);
        }
        free_from = free_from.max(ended);
    }
    gaps
}

#[cfg(test)]
mod tests {
    use history::injection::sample::pause;

    use super::*;

    /// Worker 0 waits from 10 to 400.
    fn longest(injections: &[Injection]) -> (Nanos, Nanos) {
        let wait = Wait {
            op: OpId::new(0, 1),
            key: 0,
            from: 10,
            to: 400,
            flags: 0,
            perhaps: false,
            unanswered: false,
        };
        longest_unobstructed(injections, (100, 300), (&[], &[wait]))
    }

    #[test]
    fn time_with_a_paused_waiter_is_excluded() {
        let of_worker = |at, worker| pause(at, Some(vec![(worker, worker)]));
        assert_eq!(longest(&[]), (100, 300));
        assert_eq!(longest(&[of_worker(120, 0)]), (170, 300), "it stood still for 50");
        assert_eq!(longest(&[of_worker(220, 0), of_worker(90, 0)]), (140, 220));
        assert_eq!(longest(&[of_worker(120, 7)]), (100, 300), "that one did not wait");
        assert_eq!(longest(&[pause(120, None)]), (100, 300), "a server is no waiter");
        let stopped = [of_worker(120, 0)];
        assert!(is_obstructed(&stopped, OpId::new(0, 1), 10, 400));
        assert!(!is_obstructed(&stopped, OpId::new(0, 1), 200, 400));
    }

    #[test]
    fn time_with_a_degraded_server_is_excluded() {
        let degraded = |period| [Injection { degraded: Some(period), ..pause(900, None) }];
        assert_eq!(longest(&degraded((50, 250))), (250, 300));
        assert_eq!(longest(&degraded((500, 900))), (100, 300));
    }
}
