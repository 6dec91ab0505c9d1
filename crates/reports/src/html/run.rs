//! The page of a run.
//!
//! A group is a set of cells that differ only in their strategy.

use std::io;

use askama::Template;
use itertools::Itertools;
use results::audit::Outcome;
use results::run::queries::serving;
use results::run::{CellResult, GateOutcome, Spread, wording};
use text::lang::Lang;
use text::order::Ordered;

use crate::body::Body;
use crate::business_columns::outcome_columns;
use crate::column::Column;
use crate::columns::{SLO_ATTAINMENT, safety_word, tail};
use crate::decision::sentences;
use crate::gates::Gate;
use crate::group::Group;
use crate::html::lead::Lead;
use crate::html::over_time::Boards;
use crate::html::scatter::Scatter;
use crate::html::{charts, page, stacks};
use crate::model::Report;
use crate::ranking::is_best;
use crate::statement::scope::Scope;
use crate::summary::hidden_waits;
use crate::summary::slo::SloResult;
use crate::trace::swim_lanes::style;
use crate::value::Value;
use crate::{audit, choice, summary};

/// Strategies are the columns of the overview table, unless there are more of them than both this
/// number and the number of groups. Then they are its rows.
const STRATEGIES_ACROSS: usize = 6;

#[derive(Template)]
#[template(path = "run.html", whitespace = "minimize")]
struct Page<'a> {
    report: &'a Report<'a>,
    boards: Boards<'a>,
    lead: Lead,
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
    let boards = Boards::of(report);
    page::write(&Page { report, lead: Lead::of(report, &boards), boards, lang: report.lang }, out)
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

    /// The headline rate of the group at `index`.
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "templates pass references")]
    fn headline(&self, index: &usize) -> &'static Column {
        self.report.groups[*index].headline()
    }

    /// What follows a headline rate in the overview.
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "templates pass references")]
    fn unit(&self, index: &usize) -> String {
        let group = &self.report.groups[*index];
        if group.has_database() {
            format!(" {}", group.headline().name(self.lang))
        } else {
            "/s".to_owned()
        }
    }

    /// The gates, those that fail first and those that pass last.
    fn gates_by_urgency(&self) -> Vec<&'a Gate<'a>> {
        self.report.gates.iter().ordered_by_key(|gate| (gate.passed, gate.is_open)).collect()
    }

    /// The name that sentences give the cell with this `id`.
    fn name_of(&self, id: &str) -> String {
        let scope = Scope::new(self.report.run, &self.report.groups, self.lang);
        scope.who(&scope.only(|cell| cell.head.id == id).cells)
    }

    /// The heading of the overview.
    fn overview(&self) -> &'static str {
        match self.report.groups.iter().map(Group::has_database).all_equal_value() {
            Ok(database) => rate_heading(database, self.lang),
            Err(_) => self.lang.pick(
                "Requests served, or orders in a database, per second",
                "每秒处理的请求数或数据库订单数",
            ),
        }
    }

    /// The heading of the headline rate of `group`.
    fn heading(&self, group: &Group<'_>) -> &'static str {
        rate_heading(group.has_database(), self.lang)
    }

    /// The verdict of `cell`, for a place without a column heading.
    fn safety(&self, cell: &CellResult) -> String {
        let verdict = self.report.verdict(cell);
        if cell.verdict.is_none() {
            return verdict;
        }
        [safety_word(self.lang).0, &verdict].join(self.lang.colon())
    }

    /// The waits that the latency of `cell` hides, and the workload's own results, such as
    /// "sold 100" and "oversold 0".
    fn outcomes(&self, cell: &CellResult) -> Vec<String> {
        let columns = hidden_waits(&[cell]).into_iter().chain(outcome_columns(&[cell]));
        columns
            .filter(|column| column.value(cell) != Value::NoData)
            .map(|column| format!("{} {}", column.short_name(self.lang), self.show(column, cell)))
            .collect()
    }

    fn show(&self, column: &Column, cell: &CellResult) -> String {
        column.value(cell).show(self.lang)
    }
}

const fn rate_heading(database: bool, lang: Lang) -> &'static str {
    if database {
        lang.pick("Orders committed per second", "每秒提交的订单数")
    } else {
        lang.pick("Requests served per second", "每秒处理的请求数")
    }
}

fn status(cell: &CellResult) -> &'static str {
    cell.verdict.map_or("none", |_| wording::verdict(cell.verdict))
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    clippy::ref_option,
    reason = "templates pass references"
)]
const fn tone(outcome: &Option<GateOutcome>) -> &'static str {
    match outcome {
        Some(GateOutcome::Pass) => "valid",
        Some(GateOutcome::Fail) => "violated",
        Some(GateOutcome::NoData | GateOutcome::NotTested) => "unknown",
        None => "none",
    }
}

fn sort_key(column: &Column, cell: &CellResult) -> String {
    column.value(cell).magnitude().map_or_default(|it| format!("{it:.6e}"))
}

/// The median headline rate of `cell` and that of each trial, in percent of the group's highest.
fn spread(group: &Group<'_>, cell: &CellResult) -> Option<(f64, Vec<f64>)> {
    let rates = |cell: &CellResult| {
        if !group.has_database() {
            return cell.served_or_estimate();
        }
        // Runs of 0.2.0 saved only the median.
        let median = group.headline().value(cell).magnitude()?;
        let alone = Spread { median, min: median, max: median, per_trial: Vec::new() };
        Some(Spread::of(cell.trial_values(serving::ORDERS)).unwrap_or(alone))
    };

    let maxima = group.cells.iter().filter_map(|cell| Some(rates(cell)?.max));
    let top = maxima.fold(f64::MIN_POSITIVE, f64::max);
    let percent = |value: &f64| (1e3 * value / top).round() / 10.0;
    rates(cell).map(|rate| (percent(&rate.median), rate.per_trial.iter().map(percent).collect()))
}
