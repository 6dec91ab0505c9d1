//! The table of the summary, with a row for each cell.
//!
//! It always has the verdict on safety, the rate and the latency. The other columns appear only if
//! a cell has something to tell in them. `sheet` lays it out for the terminal.

pub(super) mod sheet;
pub(crate) mod slo;
#[cfg(test)]
mod tests;

use itertools::Itertools;
use results::metrics::bottleneck::Bottleneck;
use results::run::{CellResult, wording};
use text::lang::Lang;

use crate::account::value_of;
use crate::business_columns::outcome_columns;
use crate::capacity::bottleneck;
use crate::column::Column;
use crate::columns::over_time::{ALL_ANSWERED, PEAK, STALL, TIMEOUTS, USER_P50, USER_P99};
use crate::columns::{ANOMALIES, P50, P99, SLO_ATTAINMENT, safety_word, slo_word, tail};
use crate::group::Group;
use crate::model::Report;
use crate::requests;
use crate::summary::sheet::Sheet;
use crate::summary::slo::SloResult;

/// A peak gets a column if it is at least this many times the mean offered rate.
const PEAK_FACTOR: f64 = 1.25;

/// The heading of a column of words, and its entry for a cell.
type Words<'a> = (&'static str, &'a dyn Fn(&CellResult) -> Option<String>);

/// The table of the cells, followed by that of the named requests of an application, if it has any.
pub(crate) fn tables(report: &Report<'_>) -> Vec<Sheet> {
    [of_cells(report)].into_iter().chain(named_requests(report)).collect()
}

fn of_cells(report: &Report<'_>) -> Sheet {
    let Report { run, lang, .. } = *report;
    let marks_slo = run.cells.iter().any(|cell| SloResult::is_missed(run, cell));
    let words: [Words<'_>; 5] = [
        (lang.pick("strategy", "策略"), &|cell| Some(cell.head.strategy_label().to_owned())),
        (safety_word(lang).0, &|cell| Some(report.verdict(cell))),
        (slo_word(lang).0, &|cell| marks_slo.then(|| report.slo_result(cell).to_owned())),
        (lang.pick("capacity", "容量"), &|cell| Some(report.search_of(cell)?.range())),
        (lang.pick("limited by", "瓶颈"), &|cell| limit(cell, lang)),
    ];
    let is_used = |(_, entry): &&Words<'_>| run.cells.iter().any(|cell| entry(cell).is_some());
    let words = words[..2].iter().chain(words[2..].iter().filter(is_used)).collect_vec();
    let columns = figures(report);

    let row = |cell: &&CellResult| {
        let texts =
            words.iter().map(|(_, entry)| entry(cell).unwrap_or_else(|| wording::DASH.to_owned()));
        texts.chain(columns.iter().map(|column| column.value(cell).show(lang))).collect()
    };
    let rows = |group: &Group<'_>| (group.title.clone(), group.cells.iter().map(row).collect());
    let head =
        words.iter().map(|(name, _)| *name).chain(columns.iter().map(|it| it.short_name(lang)));
    Sheet {
        head: head.map(str::to_owned).collect(),
        words: words.len(),
        groups: report.groups.iter().map(rows).collect(),
    }
}

/// What limits `cell`, unless that is only its load. The English is a word for `lockbench explain`.
pub(crate) fn limit(cell: &CellResult, lang: Lang) -> Option<String> {
    Some(match (cell.limited_by?, lang) {
        (Bottleneck::OfferedLoad, _) => return None,
        (limit, Lang::En) => value_of(limit),
        (Bottleneck::Slo | Bottleneck::Unknown, Lang::Zh) => "未测到".to_owned(),
        (limit, Lang::Zh) => bottleneck(limit, lang).to_owned(),
    })
}

/// The columns of figures.
fn figures(report: &Report<'_>) -> Vec<&'static Column> {
    let Report { run, groups, .. } = report;
    let cells = run.cells.iter().collect_vec();
    let is_measured = |column: &&Column| groups.iter().any(|group| group.has(column));

    let mut columns = groups.iter().map(Group::headline).collect_vec();
    columns.extend(Some(&SLO_ATTAINMENT).filter(is_measured));
    columns.extend([&P50, tail(run)]);
    // Cells are compared by p99, whatever the SLO names.
    if cells.len() > 1 && run.capacity.is_empty() {
        columns.push(&P99);
    }

    // Waits under a fault are expected, so they get columns only in a run of nothing else.
    let (healthy, faulted): (Vec<_>, Vec<_>) = cells.iter().partition(|it| !it.head.has_fault());
    columns.extend(hidden_waits(if healthy.is_empty() { &faulted } else { &healthy }));

    let is_one_workload = cells.iter().map(|cell| &cell.head.workload).all_equal();
    let outcomes = if is_one_workload { outcome_columns(&cells) } else { vec![&ANOMALIES] };
    columns.extend(outcomes.into_iter().filter(is_measured));
    columns.into_iter().unique_by(|column| column.name).collect()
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

fn named_requests(report: &Report<'_>) -> Option<Sheet> {
    let lang = report.lang;
    let named = report.groups.iter().map(|it| (it.title.clone(), requests::rows(&it.cells, lang)));
    let groups = named.filter(|(_, rows)| !rows.is_empty()).collect_vec();
    let head = requests::head(lang).map(str::to_owned).to_vec();
    (!groups.is_empty()).then_some(Sheet { head, words: 2, groups })
}

/// How to read the table.
pub(crate) fn legend(report: &Report<'_>) -> String {
    let Report { run, lang, .. } = *report;
    let mut sentences = vec![lang.pick(
        "Latency covers successful requests, and counts include the warm-up.",
        "延迟只统计成功的请求，计数包含预热。",
    )];
    if run.cells.iter().any(|cell| cell.cache.is_some() || cell.rejected() > 0)
        && !report.groups.iter().all(Group::has_database)
    {
        sentences.push(lang.pick(
            "served/s includes business rejections and cache hits.",
            "处理请求/秒含业务拒绝和缓存命中。",
        ));
    }
    if run.cells.iter().any(|cell| cell.head.load == "closed") {
        sentences.push(lang.pick(
            "Under closed-loop load, latency is service time, without queueing.",
            "闭环负载下的延迟是服务时间，不含排队。",
        ));
    }
    sentences.join(lang.space())
}
