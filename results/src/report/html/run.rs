//! The page of a run.
//!
//! A group is a set of cells that differ only in their strategy.

use std::io;

use askama::Template;
use itertools::Itertools;

use crate::audit::Outcome;
use crate::report::audit;
use crate::report::business_columns::outcome_columns;
use crate::report::column::Column;
use crate::report::columns::{P99, SERVED, SLO_ATTAINMENT};
use crate::report::decision::sentences;
use crate::report::group::Group;
use crate::report::html::charts;
use crate::report::html::page;
use crate::report::html::scatter::Scatter;
use crate::report::model::Report;
use crate::report::ranking::is_best;
use crate::report::value::Value;
use crate::run::{CellResult, wording};
use crate::text::lang::Lang;
use crate::trace::swim_lanes::style;

/// With more groups than this, their sections start collapsed.
const GROUPS_OPEN: usize = 5;
/// Strategies are the columns of the overview table, unless there are more of them than both this
/// number and the number of groups. Then they are its rows.
const STRATEGIES_ACROSS: usize = 6;

#[derive(Template)]
#[template(path = "run.html", whitespace = "minimize")]
struct Page<'a> {
    report: &'a Report<'a>,
    lang: Lang,
}

/// The overview table, with strategies along one side and groups along the other.
struct Matrix<'a> {
    corner: &'a str,
    columns: Vec<&'a str>,
    rows: Vec<(&'a str, Vec<Entry<'a>>)>,
}

/// A cell with the index of its group.
type Entry<'a> = Option<(usize, &'a CellResult)>;

pub(super) fn render(report: &Report<'_>, out: &mut dyn io::Write) -> io::Result<()> {
    page::write(&Page { report, lang: report.lang }, out)
}

impl<'a> Page<'a> {
    fn matrix(&self) -> Matrix<'a> {
        let Report { groups, run, .. } = self.report;
        let names = run.cells.iter().map(|cell| cell.head.strategy_label()).unique().collect_vec();
        let entry = |index: usize, name: &str| Some((index, groups[index].cell_of(name)?));
        let titles = groups.iter().map(|group| group.title.as_str());
        if names.len() <= STRATEGIES_ACROSS.max(groups.len()) {
            let rows = titles.enumerate().map(|(index, title)| {
                (title, names.iter().map(|name| entry(index, name)).collect())
            });
            return Matrix {
                corner: self.lang.pick("workload", "负载"),
                rows: rows.collect(),
                columns: names,
            };
        }
        let rows = names
            .iter()
            .map(|name| (*name, (0..groups.len()).map(|index| entry(index, name)).collect()));
        Matrix {
            corner: self.lang.pick("strategy", "策略"),
            columns: titles.collect(),
            rows: rows.collect(),
        }
    }

    /// Whether `cell` has the best value of `column` in the group at `index`, and so is
    /// highlighted.
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "templates pass references")]
    fn is_best(&self, index: &usize, column: &Column, cell: &CellResult) -> bool {
        self.report.run.trusted && is_best(&self.report.groups[*index].cells, column, cell)
    }

    /// The workload's own result in `cell`, such as "sold 100, oversold 0".
    fn outcome(&self, cell: &CellResult) -> String {
        let known = outcome_columns().filter(|it| it.value(cell) != Value::NoData);
        known
            .map(|it| format!("{} {}", it.short_name(self.lang), self.show(it, cell)))
            .join(self.lang.pick(", ", "，"))
    }

    fn show(&self, column: &Column, cell: &CellResult) -> String {
        column.value(cell).show(self.lang)
    }
}

fn status(cell: &CellResult) -> &'static str {
    cell.verdict.map_or("none", |_| wording::verdict(cell.verdict))
}

fn sort_key(column: &Column, cell: &CellResult) -> String {
    column.value(cell).magnitude().map(|it| format!("{it:.6e}")).unwrap_or_default()
}

/// The median served rate of `cell` and that of each trial, in percent of the group's highest.
fn spread(group: &Group<'_>, cell: &CellResult) -> Option<(f64, Vec<f64>)> {
    let all = group.cells.iter().filter_map(|cell| Some(cell.served_or_estimate()?.max));
    let top = all.fold(f64::MIN_POSITIVE, f64::max);
    let percent = |value: &f64| (1e3 * value / top).round() / 10.0;
    cell.served_or_estimate()
        .map(|it| (percent(&it.median), it.per_trial.iter().map(percent).collect()))
}
