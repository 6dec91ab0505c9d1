//! The tables of the summary, with a row for each cell.
//!
//! Every table has the verdict on safety, the rate and the latency. The other columns appear only
//! if one of its cells has something to tell in them: a missed SLO, timeouts, users who waited
//! longer than the latency shows, a peak, a stall or an anomaly.
//!
//! `sheet` lays a table out for the terminal, and `compact` condenses those of a long summary.

pub(super) mod compact;
pub(super) mod sheet;
pub(crate) mod slo;
#[cfg(test)]
mod tests;

use itertools::Itertools;

use crate::report::business_columns::outcome_columns;
use crate::report::column::Column;
use crate::report::columns::over_time::{ALL_ANSWERED, PEAK, STALL, TIMEOUTS, USER_P50, USER_P99};
use crate::report::columns::{P50, P99, ROUND_TRIPS, SLO_ATTAINMENT, safety_word, slo_word};
use crate::report::group::Group;
use crate::report::model::Report;
use crate::report::requests;
use crate::report::summary::sheet::Sheet;
use crate::report::summary::slo::SloResult;
use crate::run::{CellResult, RunResult};
use crate::text::lang::Lang;

/// A peak gets a column if it is at least this many times the mean offered rate.
const PEAK_FACTOR: f64 = 1.25;

/// One table of the summary.
pub(crate) struct Table<'a> {
    pub(crate) head: Vec<&'static str>,
    /// How many columns at its start have words instead of numbers.
    pub(crate) words: usize,
    /// The numbers of columns, after the strategy, that stay together if the table is split.
    pub(crate) blocks: Vec<usize>,
    /// The definitions of the columns that are not self-explanatory.
    pub(crate) legend: Vec<(&'static str, &'static str)>,
    /// The title and the rows of each group.
    pub(crate) groups: Vec<(&'a str, Vec<Vec<String>>)>,
}

impl Table<'_> {
    /// Its text, to be laid out for the terminal.
    pub(in crate::report) fn sheet(&self) -> Sheet {
        let groups = self.groups.iter().map(|(title, rows)| ((*title).to_owned(), rows.clone()));
        Sheet {
            head: self.head.iter().map(|name| (*name).to_owned()).collect(),
            words: self.words,
            blocks: self.blocks.clone(),
            groups: groups.collect(),
        }
    }
}

/// The columns that a group has whatever its speed was.
struct Layout {
    rates: Vec<&'static Column>,
    cost: Vec<&'static Column>,
    outcomes: Vec<&'static Column>,
}

impl Layout {
    fn of(group: &Group<'_>, run: &RunResult) -> Self {
        let mut rates = vec![group.headline()];
        if group.has(&SLO_ATTAINMENT) {
            rates.push(&SLO_ATTAINMENT);
        }

        // Under a fault, the longer verdict takes the space of the cost column. With a database that
        // column would mislead, because it counts the order only for a row lock.
        let first = group.cells[0];
        let has_cost = first.head.fault == "none"
            && !first.head.has_database()
            && !first.head.is_application()
            && first.deadlocks().is_none();
        let cost = if has_cost { vec![&ROUND_TRIPS] } else { Vec::new() };

        // Cells with the same workload and fault get the same columns, so that they can be compared.
        let alike = run.cells.iter().filter(|other| {
            other.head.workload == first.head.workload && other.head.fault == first.head.fault
        });
        let mut outcomes = outcome_columns(&alike.collect_vec());
        outcomes.retain(|column| group.has(column));
        Self { rates, cost, outcomes }
    }

    fn names(&self) -> Vec<&'static str> {
        let columns = self.rates.iter().chain(&self.cost).chain(&self.outcomes);
        columns.map(|column| column.name(Lang::En)).collect()
    }
}

/// The tables of the summary. Consecutive groups with the same layout share one.
pub(crate) fn tables<'a>(report: &'a Report<'_>) -> Vec<Table<'a>> {
    tables_of(report, &report.groups).into_iter().chain(named_requests(report)).collect()
}

fn tables_of<'a>(report: &Report<'_>, groups: &'a [Group<'_>]) -> Vec<Table<'a>> {
    let layout = |group: &Group<'_>| Layout::of(group, report.run);
    let alike = groups.chunk_by(|one, next| layout(one).names() == layout(next).names());
    alike.map(|groups| table(report, groups, layout(&groups[0]))).collect()
}

/// The columns for the waits that the rate and the latency of `cells` hide.
pub(crate) fn hidden_waits(cells: &[&CellResult]) -> Vec<&'static Column> {
    let has_timeouts = cells.iter().any(|cell| cell.timeouts() > 0);
    let has_longer_waits = cells.iter().any(|cell| cell.winners_hide_waits());
    let has_crowd = cells.iter().any(|cell| cell.crowd_answers().is_some());
    let has_peak = cells.iter().any(|cell| {
        let both = cell.peak().zip(cell.offered);
        both.is_some_and(|(peak, mean)| peak.per_second >= PEAK_FACTOR * mean)
    });
    let has_stalls = cells.iter().any(|cell| cell.stalls().is_some_and(|stalls| stalls.count > 0));

    let columns = [
        has_longer_waits.then_some(&USER_P50),
        has_longer_waits.then_some(&USER_P99),
        has_crowd.then_some(&ALL_ANSWERED),
        has_timeouts.then_some(&TIMEOUTS),
        has_peak.then_some(&PEAK),
        has_stalls.then_some(&STALL),
    ];
    columns.into_iter().flatten().collect()
}

fn table<'a>(report: &Report<'_>, groups: &'a [Group<'_>], layout: Layout) -> Table<'a> {
    let lang = report.lang;
    let cells = groups.iter().flat_map(|group| group.cells.iter().copied()).collect_vec();
    let marks_slo = cells.iter().any(|cell| SloResult::is_missed(report.run, cell));

    let mut words = vec![lang.pick("strategy", "策略"), safety_word(lang).0];
    let mut legend = Vec::new();
    if marks_slo {
        words.push(slo_word(lang).0);
        legend.push(slo_word(lang));
    }

    // A line for the users' p50 explains their p99 too.
    let waits = hidden_waits(&cells);
    let explained = waits.iter().filter(|column| column.name != USER_P99.name);
    legend.extend(explained.map(|column| (column.name(lang), column.meaning(lang))));

    let Layout { rates, cost, outcomes } = layout;
    let mut blocks = vec![words.len() - 1 + rates.len(), 2];
    blocks.extend([waits.len(), cost.len(), outcomes.len()]);
    blocks.retain(|length| *length > 0);
    let columns = [rates, vec![&P50, &P99], waits, cost, outcomes].concat();

    let row = |cell: &&CellResult| {
        let mut row = vec![cell.head.strategy_label().to_owned(), report.verdict(cell)];
        if marks_slo {
            row.push(report.slo_result(cell).to_owned());
        }
        row.extend(columns.iter().map(|column| column.value(cell).show(lang)));
        row
    };
    let rows = groups.iter().map(|group| (&*group.title, group.cells.iter().map(row).collect()));

    Table {
        words: words.len(),
        head: words.into_iter().chain(columns.iter().map(|it| it.short_name(lang))).collect(),
        blocks,
        legend,
        groups: rows.collect(),
    }
}

/// The table of the named requests of an application, if it has any.
fn named_requests<'a>(report: &'a Report<'_>) -> Option<Table<'a>> {
    let lang = report.lang;
    let named =
        report.groups.iter().map(|group| (&*group.title, requests::rows(&group.cells, lang)));
    let groups = named.filter(|(_, rows)| !rows.is_empty()).collect_vec();
    if groups.is_empty() {
        return None;
    }

    let head = requests::head(lang).to_vec();
    Some(Table { blocks: vec![head.len() - 1], head, words: 2, legend: Vec::new(), groups })
}
