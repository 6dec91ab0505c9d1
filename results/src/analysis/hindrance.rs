//! Faults that had their hands on single callers: who stands still or hears nothing cannot take the lock that it is offered.

use crate::analysis::wait::Wait;
use crate::history::event::{Nanos, OpId, flags};
use crate::history::hold::Hold;
use crate::history::injection::Injection;

/// Whether a fault kept the caller of `op` from reaching a working lock service at any time in `from..to`.
pub(crate) fn hindered(injections: &[Injection], op: OpId, from: Nanos, to: Nanos) -> bool {
    injections.iter().any(|injection| hinders(injection, op, from, to))
}

fn hinders(injection: &Injection, op: OpId, from: Nanos, to: Nanos) -> bool {
    let of_some = (injection.workers.is_some() || injection.cut.is_some() || injection.away)
        && injection.concerns(op.worker());
    of_some && injection.at_work().is_some_and(|(begun, ended)| begun < to && from < ended)
}

/// The longest part of `from..to` in which no such fault was at work on anybody who waited for the lock of `holds` and
/// `waits`: in the rest it may have been theirs to take. Also excluded are the duration of a failed acquire, which may have
/// taken the key and rolled it back, and the time in which the server lacked its replicas or its quorum.
pub(crate) fn longest_free_of_them(
    injections: &[Injection],
    (from, to): (Nanos, Nanos),
    (holds, waits): (&[Hold], &[Wait]),
) -> (Nanos, Nanos) {
    let granted = holds.iter().map(|hold| (hold.op, hold.wait_start(), hold.start));
    let waited = granted.chain(waits.iter().map(|wait| (wait.op, wait.from, wait.to)));
    let at_once = |begun: Nanos, ended: Nanos| (begun.max(from), ended.min(to));
    let concerned = |injection: &&Injection| {
        waited.clone().any(|(op, begun, ended)| {
            let (begun, ended) = at_once(begun, ended);
            begun < ended && hinders(injection, op, begun, ended)
        })
    };
    let faults = injections.iter().filter(concerned).filter_map(Injection::at_work);
    let failed = waits.iter().filter(|wait| wait.flags & flags::ACQUIRE_FAILED != 0);
    let mut hindrances: Vec<(Nanos, Nanos)> = faults
        .chain(failed.map(|wait| (wait.from, wait.to)))
        .chain(injections.iter().filter_map(|injection| injection.degraded))
        .filter(|(begun, ended)| *begun < to && from < *ended)
        .collect();
    hindrances.sort_unstable();
    hindrances.push((to, to));
    let (mut longest, mut free_from) = ((from, from), from);
    for (begun, ended) in hindrances {
        if begun.saturating_sub(free_from) > longest.1 - longest.0 {
            longest = (free_from, begun);
        }
        free_from = free_from.max(ended);
    }
    longest
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::injection::tests::pause;

    /// Worker 0 waits for its grant from 10 to 400.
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
        longest_free_of_them(injections, (100, 300), (&[], &[wait]))
    }

    #[test]
    fn a_lock_is_free_for_those_only_who_can_take_it() {
        let of_worker = |at, worker| pause(at, Some(vec![(worker, worker)]));
        assert_eq!(longest(&[]), (100, 300));
        assert_eq!(longest(&[of_worker(120, 0)]), (170, 300), "it stood still for 50");
        assert_eq!(longest(&[of_worker(220, 0), of_worker(90, 0)]), (140, 220));
        assert_eq!(longest(&[of_worker(120, 7)]), (100, 300), "that one did not wait");
        assert_eq!(longest(&[pause(120, None)]), (100, 300), "a server is no waiter");
        let stopped = [of_worker(120, 0)];
        assert!(hindered(&stopped, OpId::new(0, 1), 10, 400));
        assert!(!hindered(&stopped, OpId::new(0, 1), 200, 400));
    }

    #[test]
    fn a_server_without_its_replicas_need_not_grant() {
        let degraded = |period| [Injection { degraded: Some(period), ..pause(900, None) }];
        assert_eq!(longest(&degraded((50, 250))), (250, 300));
        assert_eq!(longest(&degraded((500, 900))), (100, 300));
    }
}
