//! Detects ineffective gates: rules that can never fail, or that fail only at 100%.

use text::lang::{Lang, tr};

use crate::gate::rule::Comparison::{AtLeast, AtMost, Below};
use crate::gate::{Gate, GateKind};
use crate::run::metric::{Metric, Unit};
use crate::run::scenario::EffectiveScenario;

/// Whether `rule` limits a share to a bare 1, which is 100% and was probably meant as 1%.
pub fn lacks_percent_sign(rule: &str) -> bool {
    let Ok(Gate { kind: GateKind::Limit(limit), .. }) = Gate::parse(rule) else { return false };
    matches!((limit.rule.metric.unit(), limit.rule.comparison), (Unit::Share, Below | AtMost))
        && limit.rule.value >= 1.0
        && !limit.rule.written.ends_with('%')
}

/// A warning if no measured value can fail `rule`. `scenario` is the effective scenario of its run.
pub fn weakness(rule: &str, scenario: &EffectiveScenario, lang: Lang) -> Option<String> {
    let GateKind::Limit(limit) = Gate::parse(rule).ok()?.kind else { return None };
    let comparison = limit.rule.comparison;
    let value = limit.rule.value;
    let (metric, _) = Metric::of_rule(rule)?;
    let written = &limit.rule.written;

    let why = match (limit.rule.metric.unit(), comparison) {
        (_, AtLeast) if value <= 0.0 => {
            tr!(lang, "{metric} is never below 0", "{metric} 不会小于 0")
        }
        _ if lacks_percent_sign(rule) => tr!(
            lang,
            "{written} means 100%; did you mean 1%?",
            "{written} 表示 100%；是否想写 1%？"
        ),
        (Unit::Share, Below | AtMost) if value >= 1.0 => {
            tr!(lang, "a share never exceeds 100%", "比例不会超过 100%")
        }
        (Unit::Count, Below | AtMost) if limit.rule.metric.counts_trials() => {
            let trials = most_trials(scenario).filter(|all| comparison.holds(*all, value))?;
            tr!(lang, "no cell has more trials than {trials}", "每个单元最多只有 {trials} 轮")
        }
        _ => return None,
    };

    Some(if limit.rule.metric.unit() == Unit::Share && comparison == Below {
        tr!(
            lang,
            "the gate `{rule}` cannot fail below 100%: {why}",
            "门禁 `{rule}` 在达到 100% 之前不可能失败：{why}"
        )
    } else {
        tr!(lang, "the gate `{rule}` cannot fail: {why}", "门禁 `{rule}` 不可能失败：{why}")
    })
}

/// The maximum number of trials per cell; `None` for a capacity search, which chooses the number
/// itself.
fn most_trials(scenario: &EffectiveScenario) -> Option<f64> {
    if scenario.capacity.is_some() {
        return None;
    }
    let trials = scenario.keys["trials"].as_f64()?;
    Some(trials.max(scenario.keys["repeat"].as_f64().unwrap_or(0.0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_gates_that_cannot_fail_are_named() {
        let scenario =
            serde_json::from_value(serde_json::json!({ "trials": 3, "repeat": 5 })).unwrap();
        let warning = |rule| weakness(rule, &scenario, Lang::En);
        for (rule, why) in [
            ("error-share < 1", "below 100%: 1 means 100%; did you mean 1%?"),
            ("error-share<=1.0 where fault == none", "fail: 1.0 means 100%; did you mean 1%?"),
            ("goodput <= 100%", "a share never exceeds 100%"),
            ("goodput >= 0%", "goodput is never below 0"),
            ("throughput >= 0/s", "throughput is never below 0"),
            ("violations >= 0", "violations is never below 0"),
            ("response.p99 >= 0ms", "response.p99 is never below 0"),
            ("violations.trials <= 5", "no cell has more trials than 5"),
        ] {
            assert!(warning(rule).is_some_and(|it| it.ends_with(why)), "{rule}");
        }
        for rule in [
            "error-share < 1%",
            "error-share <= 0.99",
            "goodput >= 1",
            "throughput > 0/s",
            "violations < 1",
            "violations.trials < 5",
            "throughput -5% versus variant base",
        ] {
            assert_eq!(warning(rule), None, "{rule}");
        }
    }
}
