//! The inputs that decided a result.

use serde::Deserialize as _;

use crate::arrivals::query::Files;
use crate::arrivals::traffic::Traffic;
use crate::capacity::demand::Demand;
use crate::evidence::slo::{DEFAULT_ACQUIRE_TIMEOUT, Slo, SloOutcome, early_timeout};
use crate::metrics::bottleneck::Bottleneck;
use crate::report::decision::settings::ownership;
use crate::report::hosts;
use crate::report::statement::scope::Scope;
use crate::report::statement::{Kind, Statement};
use crate::run::extension::keyed::Extension as _;
use crate::run::measure::Measure;
use crate::run::wording::setting;
use crate::run::{CellResult, GateOutcome, RunResult};
use crate::text::lang::{Lang, tr};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let mut all = scope.clauses(Kind::Caveat, |cell| {
        let timeout = early_timeout(run, cell)?;
        let time = setting(timeout.as_secs_f64() * 1e6);
        let default = if timeout == DEFAULT_ACQUIRE_TIMEOUT {
            lang.pick("default ", "默认的 ")
        } else {
            ""
        };
        Some(tr!(
            lang,
            "requests hit the {default}`acquire-timeout` of {time}, which is below the SLO.",
            "请求触发了{default}`acquire-timeout`（{time}），它短于 SLO。"
        ))
    });
    all.extend(scope.clauses(Kind::Caveat, |cell| long_work(run, cell, lang)));
    all.extend(scope.clauses(Kind::Caveat, |cell| open_recovery(run, cell, lang)));

    let logs = scope.cells.iter().filter_map(|cell| log(cell, lang));
    let assumed = logs.chain(hosts::summary(run, lang));
    all.extend(assumed.map(|sentence| Statement::new(Kind::Assumption, sentence)));
    all
}

/// Says that the usual work exceeds a missed SLO, unless that is the limit of `cell` anyway.
fn long_work(run: &RunResult, cell: &CellResult, lang: Lang) -> Option<String> {
    let demand = Demand::of(&cell.head);
    let work_us = demand.work_in_hold().median().as_secs_f64() * 1e6;
    let is_decisive = work_us > cell.account()?.evidence.slo_us?
        && !cell.head.has_logged_work()
        && cell.expiries().is_none()
        && Slo::of(run).outcome(cell) == SloOutcome::Missed
        && cell.limited_by() != Some(Bottleneck::Slo);

    let option = demand.work_option;
    let time = setting(work_us);
    is_decisive.then(|| {
        tr!(
            lang,
            "the `{option}` of {time} alone exceeds the SLO, whatever the lock.",
            "仅 `{option}`（{time}）就已超过 SLO，换任何锁都一样。"
        )
    })
}

/// Says why a gate on the recovery of `cell` is undecided, if its trial ended first.
fn open_recovery(run: &RunResult, cell: &CellResult, lang: Lang) -> Option<String> {
    let gates = run.gates.iter().filter(|gate| {
        Measure::of_rule(&gate.rule).is_some_and(|(metric, _)| metric.starts_with("recovery."))
    });
    let mut details = gates.flat_map(|gate| &gate.details);
    let is_open = details.any(|it| it.cell == cell.head.id && it.outcome == GateOutcome::NoData);

    let lease = ownership(cell, lang);
    (is_open && cell.injections?.stuck > 0).then(|| {
        tr!(
            lang,
            "the trial ended before a key recovered ({lease}); raise `measure`.",
            "该轮在键恢复之前就已结束（{lease}）；请增大 `measure`。"
        )
    })
}

/// The part of a log that `cell` replays.
pub(in crate::report) fn log(cell: &CellResult, lang: Lang) -> Option<String> {
    let traffic = Traffic::of(&cell.head.options)?;
    let log = traffic.recording()?;
    let file = Files::deserialize(&cell.head.options["load"]["replay"]["file"]).ok()?;
    let rows = log.rows;
    let window = setting(log.window_ms as f64 * 1e3);
    Some(tr!(
        lang,
        "The traffic is {rows} rows of {file}, in a window of {window}.",
        "流量取自 {file} 的 {rows} 行，时间窗口为 {window}。"
    ))
}
