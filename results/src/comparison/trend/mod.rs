//! One metric over a series of runs: its change points, and changes of set-up that may explain
//! them.
//!
//! [`trend()`] builds one [`Series`] for each cell and finds its shifts with
//! `stats::change_points`. `story` renders the result as text, and `picture` as SVG.

pub mod picture;
pub mod story;

use serde::Serialize;
use text::lang::{Lang, tr};
use text::quantity::quantity;

use crate::comparison::differences;
use crate::evidence::Question;
use crate::run::metric::Metric;
use crate::run::{CellResult, RunResult};
use crate::stats::change_points::change_points;

/// A metric over a series of runs.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Trend {
    /// Version of this document: 1.
    pub format: u32,
    /// Name of the metric.
    pub metric: String,
    /// Ids of the runs, in the order in which they were given.
    pub runs: Vec<String>,
    /// One series for each cell that appears in any run.
    pub cells: Vec<Series>,
    /// The runs that are not comparable with their predecessor.
    pub breaks: Vec<Break>,
    #[serde(skip)]
    measure: Option<Metric>,
}

/// The values of one cell across the runs.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Series {
    /// Id of the cell.
    pub cell: String,
    /// Its value in each run; `None` if the run lacks the cell, did not measure the metric, or has
    /// an unreliable value.
    pub values: Vec<Option<f64>>,
    /// Its change points.
    pub changes: Vec<Shift>,
}

/// A change point: a shift in the level of the metric.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Shift {
    /// Index of the first run at the new level.
    pub run: usize,
    /// Mean of the runs since the previous change point.
    pub before: f64,
    /// Mean of the runs until the next change point.
    pub after: f64,
    /// The p-value of the shift.
    pub p: f64,
    /// Whether it is a regression.
    pub worse: bool,
}

/// Two consecutive runs that are not comparable.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Break {
    /// Index of the second run.
    pub run: usize,
    /// How they differ.
    pub differences: Vec<String>,
}

/// The trend of `metric` over `runs`; `None` if there is no such metric.
pub fn trend(metric: &str, runs: &[RunResult]) -> Option<Trend> {
    let measure = Metric::named(metric)?;

    let mut ids: Vec<&str> = Vec::new();
    for cell in runs.iter().flat_map(|run| &run.cells) {
        if cell.head.applicable && !ids.contains(&cell.head.id.as_str()) {
            ids.push(&cell.head.id);
        }
    }

    let breaks = (1..).zip(runs.windows(2)).filter_map(|(run, pair)| {
        let differences = differences(&pair[0], &pair[1]);
        (!differences.is_empty()).then_some(Break { run, differences })
    });

    Some(Trend {
        format: 1,
        metric: metric.to_owned(),
        runs: runs.iter().map(|run| run.run.clone()).collect(),
        cells: ids.into_iter().map(|id| Series::of(measure, id, runs)).collect(),
        breaks: breaks.collect(),
        measure: Some(measure),
    })
}

impl Trend {
    fn title(&self, lang: Lang) -> String {
        let metric = &self.metric;
        let count = self.runs.len();
        let runs = quantity(count, "run");
        tr!(lang, "{metric} over {runs}", "{metric} 在 {count} 次运行中的趋势")
    }

    /// Formats a value of its metric.
    fn show(&self, value: f64) -> String {
        self.measure.map_or_else(|| value.to_string(), |measure| measure.show(value))
    }
}

impl Series {
    fn of(measure: Metric, id: &str, runs: &[RunResult]) -> Self {
        let value = |run: &RunResult| {
            let cell = run.cells.iter().find(|cell| cell.head.id == id)?;
            measured(measure, run, cell).filter(|value| run.trusted && value.is_finite())
        };
        let values: Vec<Option<f64>> = runs.iter().map(value).collect();

        // Change points are found among the known values, and then mapped back to their runs.
        let known: Vec<(usize, f64)> =
            values.iter().enumerate().filter_map(|(run, value)| Some((run, (*value)?))).collect();
        let levels: Vec<f64> = known.iter().map(|(_, value)| *value).collect();
        let changes = change_points(&levels).into_iter().map(|point| Shift {
            run: known[point.index].0,
            before: point.before,
            after: point.after,
            p: point.p,
            worse: (point.after < point.before) == measure.more_is_better(),
        });
        Self { cell: id.to_owned(), changes: changes.collect(), values }
    }
}

/// The value in `cell`, unless it is unreliable or only a lower bound.
fn measured(measure: Metric, run: &RunResult, cell: &CellResult) -> Option<f64> {
    if measure.latency().is_some_and(|(latency, at)| latency.distrust(at, cell).is_some()) {
        return None;
    }
    Question::new(measure, cell).among(&run.capacity).read().exact()
}

impl Shift {
    /// The change in percent; empty if the previous level was 0.
    fn percent(&self) -> String {
        if self.before == 0.0 {
            return String::new();
        }
        format!("{:+.1} %, ", (self.after / self.before - 1.0) * 100.0)
    }

    /// Describes the shift: direction, both levels, size and p-value.
    fn describe(&self, trend: &Trend, lang: Lang) -> String {
        let direction = if self.worse {
            lang.pick("worse: ", "变差：")
        } else {
            lang.pick("better: ", "变好：")
        };
        let before = trend.show(self.before);
        let after = trend.show(self.after);
        format!("{direction}{before} -> {after} ({}p {:.2e})", self.percent(), self.p)
    }
}

#[cfg(test)]
mod tests;
