//! The tables of a summary that would otherwise be too long.
//!
//! A short sweep has its values side by side, and a group in which every lock broke has only its
//! anomalies. The other groups keep their tables.

use itertools::Itertools as _;

use crate::history::verdict::Verdict;
use crate::report::business_columns::{EXPIRED_RELEASES, is_total};
use crate::report::column::Column;
use crate::report::columns::{P99, safety_word};
use crate::report::group::Group;
use crate::report::model::Report;
use crate::report::summary::sheet::Sheet;
use crate::report::summary::{Layout, Table, named_requests, tables_of};
use crate::report::sweep::{Point, Sweep};
use crate::run::CellResult;
use crate::text::lang::{Lang, tr};

/// The most values of a sweep that stand side by side.
const VALUES_MAX: usize = 6;
/// The strategy and its verdict.
const WORDS: usize = 2;

#[derive(PartialEq)]
enum Shape {
    SideBySide,
    Anomalies,
    Usual,
}

pub(in crate::report) fn sheets(report: &Report<'_>) -> Vec<Sheet> {
    let mut sweeps = Sweep::all(&report.groups);
    sweeps.retain(is_regular);
    let shape = |group: &Group<'_>| {
        if sweeps.iter().any(|sweep| sweep.has(group)) {
            Shape::SideBySide
        } else if group.cells.iter().all(|cell| cell.verdict == Some(Verdict::Violated)) {
            Shape::Anomalies
        } else {
            Shape::Usual
        }
    };

    let mut sheets = Vec::new();
    for groups in report.groups.chunk_by(|one, next| shape(one) == shape(next)) {
        match shape(&groups[0]) {
            Shape::SideBySide => {
                let begins_here = |sweep: &&Sweep<'_>| {
                    groups.iter().any(|group| group.title == sweep.points[0].group.title)
                };
                sheets.extend(sweeps.iter().filter(begins_here).map(|it| side_by_side(report, it)));
            }
            Shape::Anomalies => sheets.extend(groups.iter().map(|it| anomalies(report, it))),
            Shape::Usual => sheets.extend(tables_of(report, groups).iter().map(Table::sheet)),
        }
    }
    sheets.extend(named_requests(report).as_ref().map(Table::sheet));
    sheets
}

/// Whether `sweep` is short, and has the same locks at every value, all without violations.
fn is_regular(sweep: &Sweep<'_>) -> bool {
    let locks = sweep.strategies().len();
    let is_complete =
        |point: &Point<'_>| point.group.cells.len() == locks && point.eligible().len() == locks;
    sweep.points.len() <= VALUES_MAX && sweep.points.iter().all(is_complete)
}

/// The outcomes of `group` without its totals, and without expired releases, which are no violation.
fn anomaly_columns(report: &Report<'_>, group: &Group<'_>) -> Vec<&'static Column> {
    let mut columns = Layout::of(group, report.run).outcomes;
    columns.retain(|column| !is_total(column) && column.name != EXPIRED_RELEASES.name);
    columns
}

fn head(measures: Vec<String>, outcomes: &[&Column], lang: Lang) -> Vec<String> {
    let words = [lang.pick("strategy", "策略"), safety_word(lang).0].map(str::to_owned);
    let outcomes = outcomes.iter().map(|column| column.short_name(lang).to_owned());
    words.into_iter().chain(measures).chain(outcomes).collect()
}

fn anomalies(report: &Report<'_>, group: &Group<'_>) -> Sheet {
    let columns = anomaly_columns(report, group);
    let row = |cell: &&CellResult| {
        let words = [cell.head.strategy_label().to_owned(), report.verdict(cell)];
        let counts = columns.iter().map(|column| column.value(cell).show(report.lang));
        words.into_iter().chain(counts).collect()
    };
    Sheet {
        head: head(Vec::new(), &columns, report.lang),
        words: WORDS,
        blocks: vec![1; 1 + columns.len()],
        groups: vec![(group.title.clone(), group.cells.iter().map(row).collect())],
    }
}

/// A row for each lock, with its rate and its p99 at each value of `sweep`.
fn side_by_side(report: &Report<'_>, sweep: &Sweep<'_>) -> Sheet {
    let lang = report.lang;
    let first = sweep.points[0].group;
    let measures = [first.headline(), &P99];
    let outcomes = sweep.points.iter().flat_map(|point| anomaly_columns(report, point.group));
    let outcomes = outcomes.unique_by(|column| column.name).collect_vec();

    let names = measures.iter().flat_map(|column| {
        let metric = column.short_name(lang);
        let Point { value, .. } = sweep.points[0];
        let later = sweep.points[1..].iter().map(|point| point.value.to_owned());
        [tr!(lang, "{metric} at {value}", "{metric}：{value}")].into_iter().chain(later)
    });

    let row = |name: &str| {
        let cells = sweep.points.iter().filter_map(|point| point.cell_of(name)).collect_vec();
        let values = |column: &Column| cells.iter().map(|it| column.value(it).show(lang)).collect();

        // The longest verdict is one with the star of a warning, if there is any.
        let verdict = cells.iter().map(|cell| report.verdict(cell)).max_by_key(String::len);
        let mut row = vec![name.to_owned(), verdict.unwrap_or_default()];
        row.extend(measures.into_iter().flat_map(values));
        row.extend(outcomes.iter().map(|column| once_if_equal(values(column))));
        row
    };

    let title = &sweep.title;
    let setting = sweep.setting();
    let title = tr!(lang, "{title}, by {setting}", "{title}，按 {setting}");
    let mut blocks = vec![1 + sweep.points.len(), sweep.points.len()];
    blocks.extend(outcomes.iter().map(|_| 1));
    Sheet {
        head: head(names.collect(), &outcomes, lang),
        words: WORDS,
        blocks,
        groups: vec![(title, sweep.strategies().into_iter().map(row).collect())],
    }
}

fn once_if_equal(mut values: Vec<String>) -> String {
    if values.iter().all_equal() {
        values.truncate(1);
    }
    values.join(" / ")
}
