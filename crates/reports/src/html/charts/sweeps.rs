//! The charts of the settings that a scenario sweeps.

use itertools::Itertools as _;
use results::run::CellResult;
use text::lang::{Lang, tr};

use crate::column::Column;
use crate::columns::P99;
use crate::html::charts::{Chart, Line};
use crate::model::Report;
use crate::ranking::{Basis, eligible};
use crate::sweep::{Point, Sweep};
use crate::value::Value;

/// The most relative charts on a page. The absolute ones have a line for every sweep.
const RELATIVE_MAX: usize = 4;

/// For each sweep in which locks compete by their rate, the rate of each in percent of the best at
/// the same value. That shows their order even where the rates differ tenfold between the values.
pub(in crate::html) fn relative(report: &Report<'_>) -> Vec<Chart> {
    let is_contest =
        |point: &Point<'_>| point.eligible().len() > 1 && point.basis() == Basis::Throughput;
    let sweeps = Sweep::all(&report.groups);
    let contests = sweeps.iter().filter(|sweep| sweep.points.iter().any(is_contest));
    contests.filter_map(|sweep| relative_chart(sweep, report.lang)).take(RELATIVE_MAX).collect()
}

fn relative_chart(sweep: &Sweep<'_>, lang: Lang) -> Option<Chart> {
    let group = sweep.points[0].group;
    let column = group.headline();
    let line = |name: &str| {
        let cell = |point: &Point<'_>| {
            point.cell_of(name).filter(|cell| eligible(cell)).map(|cell| column.value(cell))
        };
        let shares = sweep.points.iter().map(|point| {
            let rates = point.eligible().into_iter().filter_map(|it| column.value(it).magnitude());
            let both = cell(point).and_then(Value::magnitude).zip(rates.reduce(f64::max));
            Value::number(both.map(|(rate, best)| (1e5 * rate / best).round() / 1e3))
        });
        let figures = sweep
            .points
            .iter()
            .map(|point| cell(point).map_or_default(|rate| rate.show(lang) + "/s"));
        Line { figures: figures.collect(), ..Line::over_ticks(name, shares) }
    };

    let subject = &sweep.title;
    let setting = sweep.setting();
    let what = if group.has_database() {
        lang.pick("orders committed", "提交的订单数")
    } else {
        lang.pick("requests served", "处理的请求数")
    };
    let title = tr!(
        lang,
        "{subject}: {what} per second by each lock, relative to the fastest at the same {setting}",
        "{subject}：各锁每秒{what}，以同一 {setting} 下最快的锁为 100%"
    );
    let chart = Chart {
        title,
        ticks: sweep.points.iter().map(|point| point.value.to_owned()).collect(),
        lines: sweep.strategies().into_iter().map(line).collect(),
        across: axis_title(sweep.path, lang),
        relative: Some(tr!(lang, "share of the fastest lock's rate", "占最高速率的比例")),
        ..Chart::default()
    };
    chart.drawable()
}

/// The `path` of a swept setting, with its meaning if that is the time under the lock.
fn axis_title(path: &str, lang: Lang) -> String {
    match path.split('.').collect_vec()[..] {
        ["workloads", _, key @ ("work" | "hold")] => {
            tr!(lang, "{key}: time spent under the lock", "{key}：锁内的业务耗时")
        }
        _ => path.to_owned(),
    }
}

/// A cell of a parameter sweep, as a point in a chart.
struct SweepPoint<'a> {
    /// The family of the cell's group.
    family: &'a str,
    /// The first swept parameter, which is the x axis.
    key: &'a str,
    /// The value of that parameter.
    tick: &'a str,
    /// The name of its line: the strategy, and the values of the other swept parameters.
    line: String,
    cell: &'a CellResult,
}

impl<'a> SweepPoint<'a> {
    /// `None` if `cell` is not part of a sweep.
    fn of(family: &'a str, cell: &'a CellResult) -> Option<Self> {
        let sweep = cell.head.options.sweep.as_object()?;
        let mut swept = sweep.iter().filter_map(|(key, value)| Some((key, value.as_str()?)));
        let (key, tick) = swept.next()?;
        let line = [cell.head.strategy_label().to_owned()]
            .into_iter()
            .chain(swept.map(|(key, value)| format!("{key} {value}")))
            .join(", ");
        Some(Self { family, key, tick, line, cell })
    }
}

/// Charts of the headline rate and p99 against the first parameter that the scenario sweeps (runs
/// at several values), with a line for each strategy and each value of the other swept parameters.
pub(in crate::html) fn absolute(report: &Report<'_>) -> Vec<Chart> {
    let mut all = Vec::new();
    for group in &report.groups {
        all.extend(group.cells.iter().filter_map(|cell| SweepPoint::of(&group.family, cell)));
    }

    let mut charts = Vec::new();
    for (family, key) in all.iter().map(|point| (point.family, point.key)).unique() {
        let points =
            all.iter().filter(|point| point.family == family && point.key == key).collect_vec();
        let chart = |column: &Column, latency| {
            let metric = column.name(report.lang);
            let title = tr!(
                report.lang,
                "{family}: {metric} by {key}",
                "{family}：{metric} 随 {key} 的变化"
            );
            Chart {
                title,
                latency,
                across: axis_title(key, report.lang),
                ..sweep_chart(&points, column)
            }
            .drawable()
        };

        if let Some(group) = report.groups.iter().find(|group| group.family == family) {
            charts.extend(chart(group.headline(), false));
        }
        charts.extend(chart(&P99, true));
    }
    charts
}

/// The ticks and the lines of `column` over the `points` of one sweep.
fn sweep_chart(points: &[&SweepPoint<'_>], column: &Column) -> Chart {
    let ticks = points.iter().map(|point| point.tick.to_owned()).unique().collect_vec();
    let line = |name: &String| {
        let values = ticks.iter().map(|tick| {
            let point = points.iter().find(|point| point.line == *name && point.tick == tick);
            point.map_or(Value::NoData, |point| column.value(point.cell))
        });
        Line::over_ticks(name, values)
    };

    let lines = points.iter().map(|point| &point.line).unique().map(line).collect();
    Chart { ticks, lines, ..Chart::default() }
}
