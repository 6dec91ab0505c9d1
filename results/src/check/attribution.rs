//! Attributes each violation to the last injection before it.

use std::collections::BTreeMap;

use history::event::Nanos;
use history::injection::Injection;
use history::verdict::Finding;
use itertools::Itertools as _;
use text::order::Ordered;

/// Different faults that are scheduled at most this far apart are meant to act together. The margin
/// covers the conversion between the clocks of load hosts.
const SAME_TIME: Nanos = 10_000_000;

/// Whether `injections` ran one at a time, so that each is a separate test of the lock. Otherwise
/// some acted together, and a violation cannot be attributed to one of them.
pub(super) fn are_sequential(injections: &[Injection]) -> bool {
    let mut by_plan = injections.iter().ordered_by_key(|it| it.planned).tuple_windows();
    let scheduled_together = by_plan.any(|(one, next)| {
        let margin = if one.fault == next.fault { 0 } else { SAME_TIME };
        next.planned - one.planned <= margin
    });

    let active = injections.iter().filter_map(|it| Some((it.active_interval()?, &it.fault)));
    let mut last_end = BTreeMap::new();
    let overlapped = active.ordered().any(|((from, to), fault)| {
        last_end.insert(fault, to);
        last_end.iter().any(|(other, end)| *other != fault && from < *end)
    });

    !scheduled_together && !overlapped
}

/// The confirmed injections that were followed by a violation of `findings` before the next
/// injection; `None` if violations cannot be attributed. `injections` must be sequential.
///
/// A violation that shows only in the final state of the resource has no timestamp. If all
/// violations are of that type, they can be attributed only if there is a single injection.
pub(super) fn violated<'a>(
    injections: &'a [Injection],
    findings: &[Finding],
) -> Option<Vec<&'a Injection>> {
    let instants = findings.iter().flat_map(|it| &it.instants).copied().collect_vec();
    followed_by(injections, &instants, findings.iter().any(|it| it.count > 0))
}

/// The confirmed injections that are the last one before any of `instants`, the times of the
/// violations. `any_violation` also covers violations without a time.
fn followed_by<'a>(
    injections: &'a [Injection],
    instants: &[Nanos],
    any_violation: bool,
) -> Option<Vec<&'a Injection>> {
    let confirmed = injections.iter().filter(|it| it.is_confirmed());
    let confirmed = confirmed.ordered_by_key(|it| it.effective_at()).collect_vec();
    if any_violation && instants.is_empty() {
        return (confirmed.len() == 1).then_some(confirmed);
    }

    let last_before =
        |at: &Nanos| confirmed.partition_point(|it| it.effective_at() <= Some(*at)).checked_sub(1);
    Some(instants.iter().filter_map(last_before).unique().map(|index| confirmed[index]).collect())
}

#[cfg(test)]
mod tests {
    use history::injection::sample::pause;

    use super::*;

    const MS: Nanos = 1_000_000;

    fn injection(fault: &str, from_ms: Nanos, to_ms: Nanos) -> Injection {
        Injection { fault: fault.into(), ended: Some(to_ms * MS), ..pause(from_ms * MS, None) }
    }

    #[test]
    fn violations_count_once_for_the_injection_before_them() {
        let count = |injections, instants, any| Some(followed_by(injections, instants, any)?.len());
        let pauses = [100, 200, 300].map(|at| pause(at, None));
        assert_eq!(count(&pauses, &[110, 120, 390], true), Some(2));
        assert_eq!(count(&pauses, &[50], true), Some(0));
        assert_eq!(count(&pauses, &[], false), Some(0));
        assert_eq!(count(&pauses, &[], true), None);
        assert_eq!(count(&pauses[..1], &[], true), Some(1));
    }

    #[test]
    fn violation_in_a_sequence_is_attributed_to_the_fault_before_it() {
        let sequence = [injection("pause-server", 100, 600), injection("evict", 900, 900)];
        assert!(are_sequential(&sequence));
        for (at, expected) in [(100, "pause-server"), (899, "pause-server"), (900, "evict")] {
            let violated = followed_by(&sequence, &[at * MS], true).unwrap();
            assert_eq!(violated.iter().map(|it| &it.fault).collect_vec(), [expected]);
        }
    }

    #[test]
    fn faults_that_act_together_are_not_sequential() {
        let late = Injection { planned: 100 * MS, ..injection("delay", 130, 600) };
        for together in [
            vec![injection("delay", 100, 600), injection("evict", 500, 500)],
            vec![injection("flush-all", 100, 101), late],
            vec![injection("delay", 100, 600), injection("delay", 100, 600)],
        ] {
            assert!(!are_sequential(&together), "{together:?}");
        }
    }
}
