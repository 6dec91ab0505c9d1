//! Which cells the safety gate leaves to the gates of the scenario.
//!
//! A gate takes a cell over only if it says what is expected of its violations. One that forbids a
//! single kind, such as `damage == 0`, says nothing about the other kinds, and so excuses none.

use crate::gate::rule::{Comparison, Rule};
use crate::run::CellResult;
use crate::run::metric::{Metric, Unit};

/// Whether `rule`, which concerns `cell`, says which violations are expected of it.
pub(super) fn states_violations(rule: &Rule, cell: &CellResult) -> bool {
    limits_all_kinds(rule) || allows_some(rule, cell)
}

const fn limits_all_kinds(rule: &Rule) -> bool {
    matches!(rule.metric, Metric::Violations | Metric::BrokenTrials(None))
}

/// Whether `rule` allows or requires violations of a kind that decides the verdict of `cell`.
fn allows_some(rule: &Rule, cell: &CellResult) -> bool {
    let allows_positive_count = match rule.comparison {
        Comparison::Above | Comparison::AtLeast => true,
        Comparison::AtMost | Comparison::Equal => rule.value >= 1.0,
        Comparison::Below => rule.value > 1.0,
    };
    rule.metric.unit() == Unit::Count
        && allows_positive_count
        && rule.metric.kinds(cell).into_iter().any(|kind| cell.counted.contains(&kind))
}

#[cfg(test)]
mod tests {
    use history::verdict::ViolationKind;

    use super::*;
    use crate::gate::Gate;
    use crate::run::sample;

    #[test]
    fn only_a_gate_that_says_what_is_expected_takes_a_cell_over() {
        let head = sample::head("redis-lua", "closed", "none");
        let cell = CellResult::empty(head, vec![ViolationKind::MutualExclusion]);
        for (rule, takes_over) in [
            ("violations == 0", true),
            ("violations.trials <= 1", true),
            ("mutual-exclusion >= 1", true),
            ("mutual-exclusion < 3", true),
            ("violations versus variant base", true),
            ("violations >= 1 where strategy == redlock", false),
            ("mutual-exclusion == 0", false),
            ("mutual-exclusion < 1", false),
            ("loss-unnoticed <= 5", false),
            ("new-defects <= 1", false),
            ("served >= 10/s", false),
            ("served -5% versus variant base", false),
        ] {
            assert_eq!(Gate::parse(rule).unwrap().states_violations(&cell), takes_over, "{rule}");
        }
    }
}
