//! Scripted sweeps for tests.

use itertools::Itertools as _;
use results::run::{CellResult, PerOutcome, RunResult, Spread, sample};
use serde_json::json;

/// The rates of the locks `a`, `b`, ... at a value of the swept setting.
pub(crate) type Rates<'a> = (&'a str, &'a [f64]);

/// A sweep over `work` with three equal trials in each cell.
pub(crate) fn run(points: &[Rates<'_>]) -> RunResult {
    let cells = points.iter().flat_map(|(value, rates)| {
        ('a'..).zip(*rates).map(move |(name, rate)| cell(&name.to_string(), value, *rate))
    });
    RunResult { cells: cells.collect_vec(), partial: false, ..sample::run() }
}

fn cell(strategy: &str, work: &str, rate: f64) -> CellResult {
    let mut cell = CellResult {
        head: sample::head(strategy, "closed", "none"),
        trials: 3,
        throughput: Spread::of(vec![rate; 3]),
        per_trial: [("served".into(), vec![Some(rate); 3])].into(),
        outcomes: Some(PerOutcome { granted: 1_000, ..PerOutcome::default() }),
        ..sample::run().cells.remove(0)
    };
    cell.head.id = format!("{}.work-{work}", cell.head.id);
    cell.head.swept = Some(format!("work-{work}"));
    cell.head.options.sweep = json!({ "workloads.seckill.work": work });
    cell
}
