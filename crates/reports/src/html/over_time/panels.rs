//! The panels of a cell's requests, and the axes of all panels.

use itertools::Itertools;
use results::metrics::over_time::OverTime;
use results::metrics::over_time::chart::Chart;
use results::run::{CellResult, wording};
use text::lang::Lang;

use crate::growth;

/// Response times get a logarithmic axis if the highest, or the SLO, is this many times the lowest.
const LOGARITHMIC_RATIO: f64 = 30.0;
/// The offered rate gets a panel of its own if it reaches this many times the other rates.
const DWARFING_RATIO: f64 = 10.0;

/// What all columns of a board have in common.
#[derive(Clone, Copy)]
pub(super) struct Layout {
    /// The length of the time axis.
    pub(super) length_us: u64,
    /// Whether the offered rate has a panel of its own.
    pub(super) is_offered_apart: bool,
}

/// One chart in the stack of a cell.
pub(crate) struct Panel {
    /// Panels with the same title share their axis.
    pub(crate) title: String,
    pub(crate) role: Role,
    pub(crate) unit: Unit,
    pub(crate) lines: Vec<Line>,
    pub(crate) limit: Option<Limit>,
    /// What grew in it.
    pub(crate) note: Option<String>,
    pub(crate) axis: Axis,
}

/// How prominent a panel is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Large,
    Small,
    /// A resource that grew.
    Growing,
    /// Any other resource. It starts collapsed.
    Folded,
}

/// How `report.js` writes the values of a panel.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unit {
    Rate,
    Micros,
    Bytes,
    Count,
}

/// One value for each step.
pub(crate) struct Line {
    /// Its class in `report.css`, which gives its colour and dashes.
    pub(crate) class: &'static str,
    /// Empty if it is the only line, and the title of its panel names it.
    pub(crate) name: &'static str,
    values: Vec<Option<f64>>,
}

/// A horizontal line.
pub(crate) struct Limit {
    pub(crate) name: String,
    pub(crate) value: f64,
}

/// The values that a vertical axis must cover.
#[derive(Clone, Copy, Default)]
pub(crate) struct Axis {
    /// 0 on a linear axis.
    pub(crate) floor: f64,
    pub(crate) top: f64,
}

impl Panel {
    pub(super) fn new(title: &str, role: Role, unit: Unit, lines: Vec<Line>) -> Self {
        let title = title.to_owned();
        Self { title, role, unit, lines, limit: None, note: None, axis: Axis::default() }
    }

    pub(crate) fn is_folded(&self) -> bool {
        self.role == Role::Folded
    }

    pub(super) fn is_growing(&self) -> bool {
        self.role == Role::Growing
    }

    /// Everything that it draws.
    fn values(&self) -> impl Iterator<Item = f64> {
        let of_lines = self.lines.iter().flat_map(|line| line.values.iter().flatten().copied());
        of_lines.chain(self.limit.as_ref().map(|limit| limit.value))
    }
}

impl Role {
    /// Its class in `report.css`.
    pub(crate) const fn class(self) -> &'static str {
        match self {
            Self::Large => "large",
            Self::Small => "small",
            Self::Growing => "resource growing",
            Self::Folded => "resource",
        }
    }
}

impl Unit {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Rate => "rate",
            Self::Micros => "micros",
            Self::Bytes => "bytes",
            Self::Count => "count",
        }
    }
}

impl Line {
    /// A line with a value for each step of `chart`, however many `values` were saved.
    pub(super) fn new(
        class: &'static str,
        name: &'static str,
        chart: &Chart,
        values: impl Iterator<Item = Option<f64>>,
    ) -> Self {
        let valid = values.map(|value| value.filter(|it| it.is_finite() && *it >= 0.0));
        let values = valid.chain(std::iter::repeat(None)).take(chart.offered.len()).collect();
        Self { class, name, values }
    }

    /// Its values with commas between them. A missing one is empty.
    pub(crate) fn text(&self) -> String {
        self.values.iter().map(|value| value.map_or_default(short)).join(",")
    }
}

impl Axis {
    pub(crate) fn is_logarithmic(self) -> bool {
        self.floor > 0.0
    }

    /// The axis of `panels`, which have one unit.
    fn covering(panels: &[&mut Panel]) -> Self {
        let values = || panels.iter().flat_map(|panel| panel.values());
        let top = values().fold(0.0, f64::max);
        let lowest = values().filter(|value| *value > 0.0).fold(top, f64::min);

        let is_time = panels.iter().all(|panel| panel.unit == Unit::Micros);
        let is_wide = top > lowest * LOGARITHMIC_RATIO;
        Self { floor: if is_time && is_wide { lowest } else { 0.0 }, top }
    }
}

/// Whether the offered rate of `charts` would flatten their other rates in a shared panel.
pub(super) fn offered_dwarfs_rest(charts: &[&Chart]) -> bool {
    let offered = charts.iter().flat_map(|chart| &chart.offered);
    let rest = charts.iter().flat_map(|it| it.served.iter().chain(&it.timeouts).chain(&it.errors));
    offered.copied().fold(0.0, f64::max) > DWARFING_RATIO * rest.copied().fold(0.0, f64::max)
}

/// The rates, the response times and the waiting requests of `cell`.
pub(super) fn of_requests(
    cell: &CellResult,
    over_time: &OverTime,
    layout: Layout,
    lang: Lang,
) -> Vec<Panel> {
    let chart = &over_time.chart;
    let line = |class, name, values: &[f64]| {
        Line::new(class, name, chart, values.iter().copied().map(Some))
    };
    let is_application = cell.head.is_application();
    let mut panels = Vec::new();

    let timeouts =
        if is_application { lang.pick("busy", "繁忙") } else { lang.pick("timeouts", "超时") };
    let mut rates = vec![
        line("served", lang.pick("served", "处理"), &chart.served),
        line("timeouts", timeouts, &chart.timeouts),
        line("errors", lang.pick("errors", "错误"), &chart.errors),
    ];

    // Closed-loop load has no peak, and offers a request only when another has ended.
    if over_time.peak.is_some() {
        let offered = line("offered", lang.pick("offered", "发起"), &chart.offered);
        if layout.is_offered_apart {
            let title = lang.pick("Load, on a larger scale", "负载（刻度更大）");
            panels.push(Panel::new(title, Role::Small, Unit::Rate, vec![offered]));
        } else {
            rates.insert(0, offered);
        }
    }

    let waiting = if is_application {
        lang.pick("Requests waiting for a reply", "等待响应的请求数")
    } else {
        lang.pick("Waiting requests", "等待中的请求数")
    };
    panels.extend([
        Panel::new(lang.pick("Requests per second", "每秒请求数"), Role::Large, Unit::Rate, rates),
        Panel { note: growth::latency(cell, lang), ..response_times(over_time, lang) },
        Panel::new(waiting, Role::Small, Unit::Count, vec![line("level", "", &chart.waiting)]),
    ]);
    panels
}

fn response_times(over_time: &OverTime, lang: Lang) -> Panel {
    let chart = &over_time.chart;
    // A logarithmic axis has no place for 0.
    let line = |name, times_us: &[Option<u64>]| {
        Line::new(name, name, chart, times_us.iter().map(|time| Some((*time)?.max(1) as f64)))
    };
    let lines = vec![line("p50", &chart.p50_us), line("p99", &chart.p99_us)];

    let limit = chart.slo_us.map(|slo_us| {
        let value = slo_us.max(1) as f64;
        let percentile = over_time.slo_percentile.as_deref().unwrap_or("p99");
        let name = format!("SLO{}{percentile} ≤ {}", lang.colon(), wording::duration(value));
        Limit { name, value }
    });

    let title = lang.pick("Response time", "响应时间");
    Panel { limit, ..Panel::new(title, Role::Large, Unit::Micros, lines) }
}

/// Gives all `panels` with the same title one axis, which covers them all.
pub(super) fn fit_axes(panels: Vec<&mut Panel>) {
    let by_title = panels.into_iter().into_group_map_by(|panel| panel.title.clone());
    for alike in by_title.into_values() {
        let axis = Axis::covering(&alike);
        for panel in alike {
            panel.axis = axis;
        }
    }
}

/// `value` to three significant digits, in its shorter notation.
fn short(value: f64) -> String {
    let plain = format!("{value:.2e}").parse().unwrap_or(value).to_string();
    let digits = plain.trim_end_matches('0');
    match plain.len() - digits.len() {
        0..=2 => plain,
        zeros => format!("{digits}e{zeros}"),
    }
}
