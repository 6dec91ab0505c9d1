//! The charts of one group of cells, side by side and on the same axes.

use itertools::Itertools;
use results::metrics::over_time::OverTime;
use results::run::{CellResult, RunResult, wording};
use text::lang::{Lang, tr};

use crate::html::over_time::marks::Lane;
use crate::html::over_time::panels::{Layout, Panel};
use crate::html::over_time::{marks, panels, resources};
use crate::model::Report;
use crate::summary::slo::SloResult;

/// The most columns in one row.
const COLUMNS_MAX: usize = 3;

/// The charts of one group.
pub(crate) struct Board<'a> {
    /// The index of the group.
    pub(crate) index: usize,
    pub(crate) title: &'a str,
    /// The length of the time axis, which is that of the longest window.
    pub(crate) length_us: u64,
    pub(crate) cells: Vec<Column<'a>>,
    /// The names of the events in its cells.
    pub(crate) events: Vec<&'static str>,
    pub(crate) is_open: bool,
}

/// The charts of one cell.
pub(crate) struct Column<'a> {
    pub(crate) cell: &'a CellResult,
    /// Which trial is shown, and in what steps.
    pub(crate) caption: String,
    pub(crate) step_us: u64,
    pub(crate) length_us: u64,
    pub(crate) lanes: Vec<Lane>,
    pub(crate) panels: Vec<Panel>,
}

/// What makes the charts of a cell worth reading.
#[derive(Clone, Copy)]
pub(super) enum Event {
    SloMiss,
    Stall,
    Growth,
}

impl Event {
    pub(super) const ALL: [Self; 3] = [Self::SloMiss, Self::Stall, Self::Growth];

    pub(super) fn occurred_in(self, run: &RunResult, cell: &CellResult) -> bool {
        cell.over_time.as_deref().is_some_and(|over_time| match self {
            Self::SloMiss => SloResult::is_missed(run, cell),
            Self::Stall => over_time.stalls.is_some_and(|stalls| stalls.count > 0),
            Self::Growth => over_time.growth.is_found(),
        })
    }

    const fn name(self, lang: Lang) -> &'static str {
        match self {
            Self::SloMiss => SloResult::Missed.show(lang),
            Self::Stall => lang.pick("stall", "停顿"),
            Self::Growth => lang.pick("growth", "持续增长"),
        }
    }
}

impl<'a> Board<'a> {
    /// The board of these `cells` of the group at `index`; `None` if there are none.
    pub(super) fn of(
        report: &'a Report<'a>,
        index: usize,
        cells: &[&'a CellResult],
    ) -> Option<Self> {
        let charts = cells.iter().filter_map(|cell| Some(&cell.over_time.as_deref()?.chart));
        let charts = charts.collect_vec();
        let length_us = charts.iter().map(|chart| chart.length_us).max()?;
        let layout = Layout { length_us, is_offered_apart: panels::offered_dwarfs_rest(&charts) };

        let columns = cells.iter().filter_map(|cell| Column::of(report, cell, layout));
        let mut columns = columns.collect_vec();
        panels::fit_axes(columns.iter_mut().flat_map(|column| &mut column.panels).collect());

        let occurred = |event: &Event| cells.iter().any(|cell| event.occurred_in(report.run, cell));
        let events = Event::ALL.into_iter().filter(occurred).map(|event| event.name(report.lang));

        Some(Self {
            events: events.collect(),
            index,
            title: &report.groups[index].title,
            length_us,
            is_open: columns.iter().any(|column| !column.lanes.is_empty()),
            cells: columns,
        })
    }

    pub(super) fn load_varies(&self) -> bool {
        self.cells.iter().any(|column| column.cell.peak().is_some())
    }

    pub(super) const fn has_event(&self) -> bool {
        !self.events.is_empty()
    }

    /// The number of columns in a row of a wide screen. The rows are about equally full.
    pub(crate) const fn columns(&self) -> usize {
        self.cells.len().div_ceil(self.cells.len().div_ceil(COLUMNS_MAX))
    }

    /// How to read it.
    pub(crate) fn explanation(&self, lang: Lang) -> String {
        let mut sentences = vec![lang.pick(
            "Response times include timeouts and errors, and are drawn at a request's scheduled \
             start. Point at a chart for its values.",
            "响应时间包含超时和出错的请求，画在请求的计划发起时间处。将指针移到图上可查看数值。",
        )];
        if self.cells.len() > 1 {
            sentences.push(lang.pick("All strategies have the same axes.", "各策略的坐标轴相同。"));
        }
        sentences.join(lang.pick(" ", ""))
    }
}

impl<'a> Column<'a> {
    fn of(report: &Report<'_>, cell: &'a CellResult, layout: Layout) -> Option<Self> {
        let lang = report.lang;
        let over_time = cell.over_time.as_deref()?;

        let mut panels = panels::of_requests(cell, over_time, layout, lang);
        panels.extend(resources::panels(over_time, lang));
        Some(Self {
            cell,
            caption: caption(report, cell, over_time),
            step_us: over_time.chart.step_us,
            length_us: over_time.chart.length_us,
            lanes: marks::lanes(over_time, layout.length_us, lang),
            panels,
        })
    }

    /// The heading of its collapsed panels; `None` if there are none.
    pub(crate) fn folded(&self, lang: Lang) -> Option<String> {
        let count = self.panels.iter().filter(|panel| panel.is_folded()).count();
        if count == 0 {
            return None;
        }

        Some(if self.panels.iter().any(Panel::is_growing) {
            tr!(lang, "Other resources ({count})", "其他资源（{count} 项）")
        } else {
            tr!(lang, "Resources ({count})", "资源（{count} 项）")
        })
    }
}

/// Names the trial that is shown, unless it is the only one, and the length of a step.
fn caption(report: &Report<'_>, cell: &CellResult, over_time: &OverTime) -> String {
    let lang = report.lang;
    let trial = over_time.trial;
    let step = wording::moment(over_time.chart.step_us);

    let searches = report.run.capacity.iter().filter(|search| search.cell == cell.head.id);
    let probe = searches.flat_map(|search| &search.probes).find(|probe| probe.trial == trial);
    if let Some(probe) = probe {
        let rate = wording::number(probe.spec.rate);
        return tr!(
            lang,
            "trial {trial} at {rate}/s, in steps of {step}",
            "第 {trial} 轮（{rate}/s），每步 {step}"
        );
    }

    if cell.trials > 1 || trial > 1 {
        tr!(lang, "trial {trial}, in steps of {step}", "第 {trial} 轮，每步 {step}")
    } else {
        tr!(lang, "in steps of {step}", "每步 {step}")
    }
}
