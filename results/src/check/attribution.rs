//! Which injections were followed by a violation.

use crate::history::event::Nanos;
use crate::history::injection::Injection;
use crate::history::verdict::Finding;

/// Counts the confirmed injections that were followed by a violation before the next injection;
/// `None` if the trial mixes different faults.
///
/// A violation that shows only in the final state of the resource has no timestamp. If all
/// violations are of that type, they can be attributed to a single injection, but with several
/// injections the result is `None`.
pub(super) fn violated(injections: &[Injection], findings: &[&Finding]) -> Option<u64> {
    let instants: Vec<Nanos> = findings.iter().flat_map(|it| &it.instants).copied().collect();
    count(injections, &instants, findings.iter().any(|it| it.count > 0))
}

fn count(injections: &[Injection], instants: &[Nanos], any: bool) -> Option<u64> {
    if injections.iter().any(|it| it.fault != injections[0].fault) {
        return None;
    }
    let proved = injections.iter().filter(|it| it.unproved.is_none());
    let proved: Vec<_> = proved.filter_map(Injection::effective_at).collect();
    if any && instants.is_empty() {
        return (proved.len() == 1).then_some(1);
    }
    let violated = proved.iter().filter(|start| {
        let end = proved.iter().filter(|at| at > start).min().copied().unwrap_or(Nanos::MAX);
        instants.iter().any(|at| (**start..end).contains(at))
    });
    Some(violated.count() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::injection::tests::pause;

    #[test]
    fn violations_count_once_for_the_injection_before_them() {
        let pauses = [100, 200, 300].map(|at| pause(at, None));
        assert_eq!(count(&pauses, &[110, 120, 390], true), Some(2));
        assert_eq!(count(&pauses, &[50], true), Some(0));
        assert_eq!(count(&pauses, &[], false), Some(0));
        assert_eq!(count(&pauses, &[], true), None);
        let mixed = [pause(100, None), Injection { fault: "delay".into(), ..pause(100, None) }];
        assert_eq!(count(&mixed, &[110], true), None);
        assert_eq!(count(&pauses[..1], &[], true), Some(1));
    }
}
