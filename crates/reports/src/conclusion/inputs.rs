//! The inputs that decided a result.

use history::arrivals::query::Files;
use history::arrivals::traffic::{Copies, Traffic};
use itertools::Itertools as _;
use results::capacity::demand::Demand;
use results::evidence::events::misread_capture;
use results::evidence::slo::{DEFAULT_ACQUIRE_TIMEOUT, Slo, SloOutcome, early_timeout};
use results::metrics::bottleneck::Bottleneck;
use results::run::metric::Metric;
use results::run::wording::setting;
use results::run::{CellResult, GateOutcome, RunResult};
use serde::Deserialize as _;
use text::lang::{Lang, tr};

use crate::decision::settings::ownership;
use crate::hosts;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

/// From this multiple on, most arrivals are estimated instead of logged.
const ROUGH_SCALE: f64 = 2.0;
/// More defaults than this need not be named in a long answer.
const LISTED_MAX: usize = 4;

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

    all.extend(scope.cells.iter().filter_map(|cell| rough_scale(run, cell, lang)));
    all.extend(scope.cells.iter().filter_map(|cell| easy_window(cell, lang)));
    all.extend(scope.each(|cell| misread(run, cell, lang)));
    all.extend(misread_log(run, lang));
    all.extend(defaults(run, lang));

    let logs = scope.cells.iter().filter_map(|cell| log(cell, lang));
    let assumed = logs.chain(hosts::summary(run, lang));
    all.extend(assumed.map(|sentence| Statement::new(Kind::Assumption, sentence)));
    all
}

/// Names the defaults on which the SLO or the gates of `run` depend.
pub(crate) fn defaults<'r>(run: &RunResult, lang: Lang) -> Option<Statement<'r>> {
    let assumed = &run.scenario.assumed;
    let settings = assumed.iter().map(|it| format!("`{it}`")).join(lang.pick(", ", "、"));
    let all = tr!(
        lang,
        "This depends on defaults that may not be yours: {settings}.",
        "该结论取决于可能与你的情况不符的默认值：{settings}。"
    );
    let count = assumed.len();
    let short = tr!(
        lang,
        "This depends on {count} defaults; see `scenario.assumed` in run.json.",
        "该结论取决于 {count} 个默认值，见 run.json 的 `scenario.assumed`。"
    );
    let statement = Statement::new(Kind::Caveat, all);
    (count > 0).then(|| if count > LISTED_MAX { statement.or(short) } else { statement })
}

/// Says that the usual work exceeds a missed SLO, unless that is the limit of `cell` anyway.
fn long_work(run: &RunResult, cell: &CellResult, lang: Lang) -> Option<String> {
    let demand = Demand::of(&cell.head);
    let work_us = demand.work_in_hold().median().as_secs_f64() * 1e6;
    let is_decisive = work_us > cell.time_account.as_deref()?.evidence.slo_us?
        && !cell.head.has_logged_work()
        && cell.expiries().is_none()
        && Slo::of(run).outcome(cell) == SloOutcome::Missed
        && cell.limited_by != Some(Bottleneck::Slo);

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
        Metric::of_rule(&gate.rule).is_some_and(|(metric, _)| metric.starts_with("recovery."))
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

/// Says that the capture of `cell` is in doubt, unless the answer on an SLO or a capacity does.
fn misread<'r>(run: &RunResult, cell: &CellResult, lang: Lang) -> Option<Statement<'r>> {
    let is_asked = run.scenario.slo.is_some() || run.scenario.capacity.is_some();
    let why = lang.show(&misread_capture(cell).filter(|_| !is_asked)?);
    let sentence = tr!(
        lang,
        "These times may not be yours: {why}.",
        "这些耗时可能与你的实际情况不符：{why}。"
    );
    Some(Statement::new(Kind::Caveat, sentence))
}

/// Says that the keys of a log may include more than the name of a lock.
pub(crate) fn misread_log<'r>(run: &RunResult, lang: Lang) -> Option<Statement<'r>> {
    let warning = run.warnings.iter().find(|it| it.includes("replay-distinct-keys"))?;
    let why = lang.show(warning);
    let sentence = tr!(lang, "Check the log: {why}.", "请检查日志：{why}。");
    Some(Statement::new(Kind::Caveat, sentence))
}

/// Says that the log of `cell` has a harder window than the one that it replayed.
fn easy_window<'r>(cell: &CellResult, lang: Lang) -> Option<Statement<'r>> {
    let sentence = lang.pick(
        "Another window of the log is harder on one key, and was not replayed.",
        "日志中另有一个窗口对单个键的压力更大，但没有回放。",
    );
    let is_easy = cell.head.options.traffic.as_ref()?.recording()?.has_harder_window;
    is_easy.then(|| Statement::new(Kind::Caveat, sentence.to_owned()))
}

/// Says that the log of `cell` is too short for the multiple that it ran at.
fn rough_scale<'r>(run: &RunResult, cell: &CellResult, lang: Lang) -> Option<Statement<'r>> {
    let Traffic::Replay(replay) = cell.head.options.traffic.as_ref()? else { return None };
    let found = run.capacity.iter().find(|it| it.cell == cell.head.id).and_then(|it| it.scale);
    if replay.rules.copies != Copies::NewUsers || found.unwrap_or(replay.scale) < ROUGH_SCALE {
        return None;
    }

    let rows = replay.recording.too_few_rows()?;
    let sentence = tr!(
        lang,
        "The log has too few rows to tell how hot more users make a key: its busiest has {rows}.",
        "日志的行数太少，无法判断用户增多后键会有多热：最热的键只有 {rows} 行。"
    );
    Some(Statement::new(Kind::Caveat, sentence))
}

/// The part of a log that `cell` replays.
pub(crate) fn log(cell: &CellResult, lang: Lang) -> Option<String> {
    let traffic = cell.head.options.traffic.as_ref()?;
    let log = traffic.recording()?;
    let file = Files::deserialize(&cell.head.options.load["replay"]["file"]).ok()?;
    let rows = log.rows;
    let window = setting(log.window_ms as f64 * 1e3);
    Some(tr!(
        lang,
        "The traffic is {rows} rows of {file}, in a window of {window}.",
        "流量取自 {file} 的 {rows} 行，时间窗口为 {window}。"
    ))
}
