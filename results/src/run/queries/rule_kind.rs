//! The kind of a gate's rule, for the folders that cannot import the parser in `gate`.

use crate::run::GateResult;
use crate::run::metric::Metric;

/// Whether `rule` has the word `versus`, and so compares with a base.
pub(crate) fn has_base(rule: &str) -> bool {
    rule.split_whitespace().any(|word| word == "versus")
}

impl GateResult {
    /// Whether the rule compares a metric with a base, and so can add trials until it is decided.
    pub(crate) fn may_add_trials(&self) -> bool {
        let is_of_violations = matches!(Metric::of_rule(&self.rule), Some(("violations", _)));
        has_base(&self.rule) && !is_of_violations
    }
}
