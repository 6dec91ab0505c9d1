//! The data of the line charts, which `report.js` draws.
//!
//! A group is a set of cells that differ only in their strategy.

pub(super) mod capacity;
pub(super) mod sweeps;

use itertools::Itertools;
use results::run::CellResult;
use results::stats::intervals::union;
use results::stats::percentiles::Percentile;
use serde::Serialize;
use text::lang::{Lang, tr};
use text::order::Ordered;
use text::{duration, escape};

use crate::columns::response;
use crate::group::Group;
use crate::html::over_time::Boards;
use crate::model::Report;
use crate::value::Value;

/// The maximum number of points in a time series.
const POINTS_MAX: usize = 120;

#[derive(Serialize, Default)]
pub(super) struct Chart {
    #[serde(skip)]
    pub(super) title: String,
    /// Names of evenly spaced x values; without any, x is in seconds.
    ticks: Vec<String>,
    /// Whether y is in microseconds, on a logarithmic axis.
    latency: bool,
    lines: Vec<Line>,
    /// Fault windows in seconds.
    faults: Vec<(f64, f64)>,
    /// The SLO in microseconds. If it is set, x is the load.
    slo: Option<f64>,
    /// The unit of that load.
    unit: &'static str,
    marks: Vec<LoadMark>,
    /// The title of the x axis; empty if the ticks speak for themselves.
    across: String,
    /// If y is in percent of the best line, the title of that axis.
    relative: Option<String>,
}

#[derive(Serialize, Default)]
struct Line {
    name: String,
    points: Vec<(f64, f64)>,
    /// The x values at which y is a lower bound.
    bounds: Vec<f64>,
    /// In a relative chart, the absolute value at each tick.
    figures: Vec<String>,
    /// If it is simulated, the name of the measured line.
    model_of: Option<String>,
}

/// A vertical line in the chart of a search.
#[derive(Serialize)]
struct LoadMark {
    load: f64,
    label: String,
    /// The line whose capacity it is.
    line: Option<String>,
}

impl Chart {
    pub(super) fn json(&self) -> String {
        escape::json(&serde_json::to_string(self).unwrap_or_default())
    }

    /// Removes the points and lines that cannot be drawn; `None` if no line remains.
    fn drawable(mut self) -> Option<Self> {
        for line in &mut self.lines {
            line.points.retain(|(x, y)| (x + y).is_finite() && (*y > 0.0 || !self.latency));
        }
        self.lines.retain(|line| !line.points.is_empty());
        (!self.lines.is_empty()).then_some(self)
    }
}

impl Line {
    fn over_ticks(name: &str, values: impl IntoIterator<Item = Value>) -> Self {
        let values = (0..).map(f64::from).zip(values).collect_vec();
        let bounds =
            values.iter().filter(|(_, it)| matches!(it, Value::AtLeastMicros(_))).map(|(x, _)| *x);
        let points = values.iter().filter_map(|(x, value)| Some((*x, value.magnitude()?)));
        Self {
            name: name.to_owned(),
            points: points.collect(),
            bounds: bounds.collect(),
            ..Self::default()
        }
    }
}

/// The charts of `group` that have something to draw.
pub(super) fn of_group(report: &Report<'_>, group: &Group<'_>, boards: &Boards<'_>) -> Vec<Chart> {
    let mut charts = vec![latency_by_percentile(group, report.lang)];
    if !boards.cover(group) {
        charts.push(rate_over_time(report, group));
    }
    charts.into_iter().filter_map(Chart::drawable).collect()
}

fn latency_by_percentile(group: &Group<'_>, lang: Lang) -> Chart {
    let curve = |cell: &&CellResult| {
        Line::over_ticks(
            cell.head.strategy_label(),
            Percentile::TABULATED.map(|at| response(cell, at)),
        )
    };
    Chart {
        title: lang.pick("Latency by percentile", "延迟百分位").to_owned(),
        ticks: ["p50", "p90", "p99", "p99.9", "max"].map(str::to_owned).to_vec(),
        latency: true,
        lines: group.cells.iter().map(curve).collect(),
        ..Chart::default()
    }
}

/// The request rate during the first trial of each cell, with the fault windows. It stands in for
/// the charts over time in runs of 0.4.0 and earlier, and beyond the limit of those charts.
fn rate_over_time(report: &Report<'_>, group: &Group<'_>) -> Chart {
    let lang = report.lang;
    let mut time = Chart::default();

    // All lines must show the same metric, so use the activity charts only if every cell that ran
    // has one.
    let has_activity =
        group.cells.iter().all(|cell| cell.activity.is_some() || cell.series.is_empty());
    for cell in &group.cells {
        let points = if has_activity {
            activity(cell, &mut time.faults)
        } else {
            seconds(report, cell, &mut time.faults)
        };
        let points = points
            .into_iter()
            .flatten()
            .map(|(x, y)| ((x * 1e3).round() / 1e3, (y * 10.0).round() / 10.0));
        time.lines.push(Line {
            name: cell.head.strategy_label().to_owned(),
            points: points.collect(),
            ..Line::default()
        });
    }

    // Merge overlapping fault windows.
    let faults = time.faults.iter().copied().ordered_by(|a, b| a.0.total_cmp(&b.0));
    time.faults = union(faults).collect();

    let what = if has_activity {
        lang.pick("Served", "处理")
    } else {
        lang.pick("Successful", "成功")
    };
    let shaded = if time.faults.is_empty() {
        ""
    } else {
        lang.pick("; faults shaded", "，阴影为故障")
    };
    time.title = tr!(
        lang,
        "{what} requests per second, first trial{shaded}",
        "每秒{what}的请求数（第 1 轮）{shaded}"
    );
    time
}

/// The served requests per second from the activity chart of `cell`. Adds its fault windows to
/// `faults`.
fn activity(cell: &CellResult, faults: &mut Vec<(f64, f64)>) -> Option<Vec<(f64, f64)>> {
    let activity = cell.activity.as_ref()?;
    let step = activity.step_us / 1e6;
    faults.extend(activity.faults_us.iter().map(|(from, to)| (from / 1e6, to / 1e6)));
    Some(
        (0..)
            .zip(&activity.served)
            .map(|(index, count)| ((f64::from(index) + 0.5) * step, *count as f64 / step))
            .collect(),
    )
}

/// The time series of a run that saved only counts per second. The last second may be incomplete.
fn seconds(
    report: &Report<'_>,
    cell: &CellResult,
    faults: &mut Vec<(f64, f64)>,
) -> Option<Vec<(f64, f64)>> {
    let series = cell.series.first()?;
    let window = duration::read(report.run.scenario.keys["measure"].as_str()?)?.0 / 1e9;
    let faulted = series.faults.iter().positions(|count| *count > 0);
    faults.extend(faulted.map(|second| (second as f64, window.min(second as f64 + 1.0))));

    let step = series.granted.len().div_ceil(POINTS_MAX).max(1);
    let points = series.granted.chunks(step).enumerate().map(|(index, counts)| {
        let from = (index * step) as f64;
        let length = (window - from).min(step as f64);
        (from + length / 2.0, counts.iter().map(|count| *count as f64).sum::<f64>() / length)
    });
    Some(points.collect())
}
