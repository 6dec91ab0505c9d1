//! Metrics that gates use but that have no per-trial values. A comparison shows them without a
//! significance test.

use itertools::Itertools;

use crate::comparison::column::{Change, gated};
use crate::run::measure::Measure;
use crate::run::{CellResult, RunResult};
use crate::text::message::text;

/// The change of each such metric that a gate of either run uses. Both arrays hold the base first,
/// then the candidate.
pub(super) fn changes(runs: [&RunResult; 2], cells: [&CellResult; 2]) -> Vec<Change> {
    let named = runs.iter().flat_map(|run| &run.gates).filter_map(|it| Measure::of_rule(&it.rule));
    let shown = |name: &str| name == "violations" || gated().any(|it| it.name == name);
    let change = |(name, metric): (&'static str, Measure)| {
        let [before, after] = [0, 1].map(|side| {
            let value = metric.measure_in(runs[side], cells[side]);
            value.filter(|_| metric.doubt(cells[side]).is_none())
        });

        Change {
            trials: cells.map(|cell| cell.trials as usize),
            ratio: after.zip(before).map(|(a, b)| a / b).filter(|it| it.is_finite()),
            why: before.or(after).map(|_| text!("comparison-not-tested")),
            ..Change::untested(name, before, after)
        }
    };
    named.unique_by(|it| it.0).filter(|it| !shown(it.0)).map(change).collect()
}
