//! One metric over a series of runs: its steps and drifts, and the commits and changes of set-up that may explain
//! them.
//!
//! [`trend()`] builds one [`Series`] for each cell and finds its changes with
//! `stats::drift`. `story` renders the result as text, and `picture` as SVG.

pub mod picture;
pub mod story;

use serde::Serialize;
use text::escape::plain;
use text::lang::{Lang, tr};
use text::quantity::quantity;

use crate::comparison::differences;
use crate::evidence::Question;
use crate::metrics::saturation;
use crate::run::metric::Metric;
use crate::run::scenario::Commit;
use crate::run::{CellResult, RunResult};
pub use crate::stats::drift::VALUES_MIN;
use crate::stats::drift::{latest_change, steps_and_slopes};

/// A metric over a series of runs.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Trend {
    /// Version of this document: 1.
    pub format: u32,
    /// Name of the metric.
    pub metric: String,
    /// Ids of the runs, in the order in which they were given.
    pub runs: Vec<String>,
    /// The commit that each run has measured, if that is known.
    pub commits: Vec<Option<Commit>>,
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
    /// Its steady changes, which lie between those.
    pub drifts: Vec<Drift>,
    /// The number of its values that were measured on a saturated host.
    pub saturated: usize,
}

/// A steady change of the metric over several runs.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Drift {
    /// Index of its last run.
    pub last_run: usize,
    /// Its first run, and the fitted line at both.
    #[serde(flatten)]
    pub shift: Shift,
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
        commits: runs.iter().map(|run| run.scenario.invocation.head.clone()).collect(),
        cells: ids.into_iter().map(|id| Series::of(measure, id, runs)).collect(),
        breaks: breaks.collect(),
        measure: Some(measure),
    })
}

impl Trend {
    /// Whether any cell has enough values to show a change.
    pub fn has_enough_values(&self) -> bool {
        self.cells.iter().any(Series::has_enough_values)
    }

    /// The cell that its steps and drifts have left furthest behind an earlier level, with that loss as a share.
    pub fn largest_loss(&self) -> Option<(&str, f64)> {
        let sign = if self.measure?.more_is_better() { 1.0 } else { -1.0 };
        let losses = self.cells.iter().filter_map(|series| {
            let drifts = series.drifts.iter().map(|drift| (drift.last_run, &drift.shift));
            let all = series.changes.iter().map(|shift| (shift.run, shift)).chain(drifts);
            let now = all.clone().max_by_key(|(last_run, _)| *last_run)?.1.after;
            let losses = all.map(|(_, shift)| sign * (shift.before - now) / shift.before.abs());
            Some((&*series.cell, losses.reduce(f64::max).filter(|loss| *loss > 0.0)?))
        });
        losses.max_by(|one, other| one.1.total_cmp(&other.1))
    }

    /// The largest loss, as a share, that the noise of a cell's latest runs leaves possible.
    fn hidden_loss(&self) -> Option<f64> {
        let more_is_better = self.measure?.more_is_better();
        let losses = self.cells.iter().filter_map(|series| {
            let since = series.changes.last().map_or(0, |shift| shift.run);
            let level: Vec<f64> = series.values[since..].iter().flatten().copied().collect();
            let [low, high] = latest_change(&level)?;
            Some(if more_is_better { 1.0 - low } else { high - 1.0 })
        });
        losses.reduce(f64::max)
    }

    /// The name of the `run` with this index, and its commit.
    fn name(&self, run: usize, lang: Lang) -> String {
        let commit = self.commits[run].as_ref().map(|commit| commit.label(lang));
        let commit = commit.map_or_default(|it| tr!(lang, " ({it})", "（{it}）"));
        plain(&self.runs[run]) + &plain(&commit)
    }

    /// A clause for each step and each drift of `series`, or one that it has none.
    fn changes(&self, series: &Series, lang: Lang) -> Vec<String> {
        let steps = series.changes.iter().map(|shift| {
            let run = self.name(shift.run, lang);
            let change = shift.describe(self, lang);
            let earlier = series.values[..shift.run].iter().rposition(Option::is_some);
            let earlier = earlier.and_then(|run| self.commits[run].as_ref());
            let earlier = earlier.map(|commit| plain(Commit::abbreviate(&commit.hash)));
            let earlier = earlier.map_or_default(|it| {
                tr!(lang, "; the run before measured {it}", "；上一次运行测量的是 {it}")
            });
            tr!(lang, "from {run} on {change}{earlier}", "自 {run} 起{change}{earlier}")
        });
        let drifts = series.drifts.iter().map(|Drift { last_run, shift }| {
            let [first, last] = [shift.run, *last_run].map(|run| self.name(run, lang));
            let change = shift.describe(self, lang);
            tr!(
                lang,
                "from {first} to {last} steadily {change}",
                "从 {first} 到 {last} 持续{change}"
            )
        });

        let all: Vec<String> = steps.chain(drifts).collect();
        if !all.is_empty() {
            all
        } else if series.has_enough_values() {
            vec![tr!(lang, "no change detected", "未检出变化")]
        } else {
            vec![tr!(lang, "too few values to detect a change", "数值太少，无法检出变化")]
        }
    }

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
    fn has_enough_values(&self) -> bool {
        self.values.iter().flatten().count() >= VALUES_MIN
    }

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
        let shift = |index: usize, [before, after]: [f64; 2], p| {
            let worse = (after < before) == measure.more_is_better();
            Shift { run: known[index].0, before, after, p, worse }
        };

        let (steps, slopes) = steps_and_slopes(&levels);
        let changes = steps.iter().map(|it| shift(it.index, [it.before, it.after], it.p));
        let drifts = slopes.iter().map(|it| Drift {
            last_run: known[it.values.end - 1].0,
            shift: shift(it.values.start, it.ends, it.p),
        });
        let cells =
            known.iter().flat_map(|(run, _)| &runs[*run].cells).filter(|it| it.head.id == id);
        let saturated = cells.filter(|cell| saturation::host(cell.host_cpu_percent)).count();
        Self {
            cell: id.to_owned(),
            changes: changes.collect(),
            drifts: drifts.collect(),
            values,
            saturated,
        }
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
