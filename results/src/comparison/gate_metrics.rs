//! Metrics that gates use but that have no per-trial values. A comparison shows them without a
//! significance test.

use itertools::Itertools;
use text::message::text;

use crate::comparison::column::{Change, gated};
use crate::evidence::Question;
use crate::run::metric::Metric;
use crate::run::{CellResult, RunResult};

/// The change of each such metric that a gate of either run uses. Both arrays hold the base first,
/// then the candidate.
pub(super) fn changes(runs: [&RunResult; 2], cells: [&CellResult; 2]) -> Vec<Change> {
    let trusted_value = |metric: Metric, side: usize| {
        Question::new(metric, cells[side]).among(&runs[side].capacity).read().exact()
    };
    let change = |(name, metric): (&'static str, Metric)| {
        let before = trusted_value(metric, 0);
        let after = trusted_value(metric, 1);
        let is_measured = before.is_some() || after.is_some();
        Change {
            trials: cells.map(|cell| cell.trials as usize),
            ratio: after.zip(before).map(|(a, b)| a / b).filter(|it| it.is_finite()),
            why: is_measured.then(|| text!("comparison-not-tested")),
            ..Change::untested(name, before, after)
        }
    };

    let is_compared = |name: &str| name == "violations" || gated().any(|it| it.name == name);
    let named = runs.iter().flat_map(|run| &run.gates).filter_map(|it| Metric::of_rule(&it.rule));
    named.unique_by(|(name, _)| *name).filter(|(name, _)| !is_compared(name)).map(change).collect()
}
