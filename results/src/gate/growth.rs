//! Decides a threshold on growth, of which only bounds may be known.

use crate::gate::rule::{Comparison, Threshold};
use crate::metrics::over_time::growth::{Bounds, Doubt, GrowthGate};
use crate::run::{CellResult, GateOutcome};
use crate::text::message::text;

/// The outcome of `cell`, and a description of what was measured; `None` if it passes. It passes or
/// fails only if every rate within its bounds would.
pub(super) fn check(
    rule: &Threshold,
    gate: GrowthGate,
    cell: &CellResult,
) -> Option<(GateOutcome, String)> {
    let bounds = cell.over_time().map(|it| it.growth.bounds(gate));
    let Bounds { least, most, doubt } = bounds.unwrap_or_default();
    let highest = most.unwrap_or(f64::INFINITY);

    let holds = [least, highest].map(|rate| rule.comparison.holds(rate, rule.value));
    if holds == [true; 2] {
        return None;
    }

    let rate = |rate| {
        let count = rule.metric.show(rate);
        if cell.head.is_application() {
            text!("growth-per-requests", count)
        } else {
            text!("growth-per-acquisitions", count)
        }
    };
    let holds_between =
        rule.comparison == Comparison::Equal && (least..=highest).contains(&rule.value);
    if holds == [false; 2] && !holds_between {
        return Some((GateOutcome::Fail, rate(least)));
    }

    let why = doubt.unwrap_or(Doubt::NotSampled).text();
    let described = match most {
        Some(most) => text!("growth-up-to", what = rate(most), why),
        None => why,
    };
    Some((GateOutcome::NoData, described))
}
