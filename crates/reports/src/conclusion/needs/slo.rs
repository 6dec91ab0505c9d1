//! Whether the SLO was met and, if not, when.

use itertools::Itertools;
use results::cause::host;
use results::evidence::slo::{Slo, SloOutcome};
use results::metrics::bottleneck::Bottleneck;
use results::metrics::over_time::slo::SloMiss;
use results::run::queries::serving::SLO_ATTAINMENT;
use results::run::scenario::Objective;
use results::run::wording::{duration, moment, number, percentage};
use results::run::{CellResult, GateOutcome, RunResult};
use text::lang::{Lang, tr};

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

/// The load rose at the start of a miss if it is this many times that of the second before.
const RISE_FACTOR: f64 = 1.5;
/// Other processes can disturb a trial for this long, and hardly show in its mean CPU use.
const BRIEF_US: u64 = 1_000_000;

pub(crate) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let Some(Objective { response, .. }) = run.scenario.slo.as_ref() else { return Vec::new() };
    let beyond = run.scenario.slo_percentile().beyond();
    let share = (1_000.0 * (1.0 - beyond)).round() / 10.0;
    let slo = Slo::of(run);

    // Only the first statement spells the SLO out.
    let mut terms =
        tr!(lang, " ({share}% within {response})", "（{share}% 的请求在 {response} 内完成）");
    let mut all = Vec::new();
    for outcome in [GateOutcome::Fail, GateOutcome::NoData, GateOutcome::Pass] {
        let cells = scope.only(|cell| slo.outcome(cell).as_gate() == outcome).cells;
        if !cells.is_empty() {
            all.push(verdict(scope, &cells, outcome, &std::mem::take(&mut terms)));
        }
    }

    if all.iter().any(|it| it.outcome == Some(GateOutcome::Fail))
        && !run.is_gated_by(SLO_ATTAINMENT)
    {
        all.push(Statement::new(Kind::Advice, tr!(
            lang,
            "To fail the run when the SLO is missed, add the gate `slo-attainment >= {share}%`.",
            "如需在未达到 SLO 时让运行失败，请添加门禁 `slo-attainment >= {share}%`。"
        )));
    }
    all.extend(scope.each(|cell| {
        let caveat = match slo.outcome(cell) {
            SloOutcome::Met if cell.head.load == "closed" => {
                tr!(lang, "Closed-loop load leaves out queueing.", "闭环负载不含排队时间。")
            }
            SloOutcome::Missed if host::may_limit(cell) => {
                tr!(
                    lang,
                    "This host was busy, so another may do better.",
                    "本机繁忙，换一台主机结果可能更好。"
                )
            }
            SloOutcome::Missed if may_be_chance(run, cell) => {
                let name = scope.who(&[cell]);
                tr!(
                    lang,
                    "The miss of {name} was brief and has no measured cause; confirm it with more `trials`.",
                    "{name} 未达标的时间很短，且未测到原因；请增加 `trials` 加以确认。"
                )
            }
            _ => return None,
        };
        Some(Statement::new(Kind::Caveat, caveat))
    }));
    all
}

/// Whether one disturbance of the host could explain that `cell` missed the SLO.
fn may_be_chance(run: &RunResult, cell: &CellResult) -> bool {
    let is_brief = |miss: &SloMiss| miss.periods > 0 && miss.period.length_us() <= BRIEF_US;
    cell.trials == 1
        && cell.limited_by == Some(Bottleneck::Unknown)
        && period(run, cell).is_some_and(is_brief)
}

/// Says that the SLO with these `terms` has this `outcome` in `cells`.
fn verdict<'r>(
    scope: &Scope<'r>,
    cells: &[&CellResult],
    outcome: GateOutcome,
    terms: &str,
) -> Statement<'r> {
    let lang = scope.lang;
    let lowest = cells.iter().filter_map(|it| it.slo_attainment_or_estimate()).fold(1.0, f64::min);
    let late = percentage(1.0 - lowest);
    let bound = if cells.len() > 1 { lang.pick("up to ", "最多 ") } else { "" };
    let why = match cells.iter().map(|cell| Slo::of(scope.run).outcome(cell)).all_equal_value() {
        Ok(SloOutcome::Unknown(why)) => lang.colon().to_owned() + &lang.show(&why),
        Ok(SloOutcome::Missed) => {
            let family = cells.iter().map(|it| it.worst_family()).all_equal_value().ok().flatten();
            let family = family.map_or_default(|name| tr!(lang, " for `{name}`", "`{name}` "));
            tr!(
                lang,
                ": {bound}{late} of the requests{family} were not served in time",
                "：{family}{bound}{late} 的请求未能按时完成"
            )
        }
        _ => String::new(),
    };

    let say = |who: String, terms: &str, why: &str| match outcome {
        GateOutcome::Fail => {
            tr!(lang, "The SLO{terms} is missed by {who}{why}.", "{who} 未达到 SLO{terms}{why}。")
        }
        GateOutcome::NoData | GateOutcome::NotTested => tr!(
            lang,
            "The SLO{terms} is not confirmed for {who}{why}.",
            "{who} 的 SLO{terms} 未能确认{why}。"
        ),
        GateOutcome::Pass => {
            tr!(lang, "The SLO{terms} is met by {who}.", "{who} 达到 SLO{terms}。")
        }
    };
    let mut statement = Statement::new(Kind::Slo, say(scope.who(cells), terms, &why));
    // A reader knows the terms, but not why they were not confirmed.
    if outcome == GateOutcome::NoData && !terms.is_empty() {
        statement = statement.or(say(scope.who(cells), "", &why));
    }
    statement
        .or(say(scope.who(cells), terms, ""))
        .or(say(scope.count(cells), "", ""))
        .deciding(outcome)
}

/// When `cell` missed the SLO of `run`; `None` if its trials were checked against another one.
pub(crate) fn period<'c>(run: &RunResult, cell: &'c CellResult) -> Option<&'c SloMiss> {
    let over_time = cell.over_time.as_deref()?;
    let is_same = over_time.slo_percentile.as_deref()? == run.scenario.slo_percentile().name();
    if is_same { over_time.slo_miss.as_ref() } else { None }
}

/// When the SLO was missed, at which rate that began, and when it was met again. A crowd is one
/// peak, with no load before or after it to compare that with.
pub(crate) fn when(miss: &SloMiss, cell: &CellResult, lang: Lang) -> Option<String> {
    let over_time = cell.over_time.as_deref()?;
    if cell.crowd_answers().is_some() {
        return None;
    }
    if miss.periods == 0 {
        return Some(tr!(
            lang,
            "The late requests were spread over the window.",
            "超时的请求分散在整个测量窗口中。"
        ));
    }
    if miss.period.length_us() == over_time.chart.length_us && cell.peak().is_none() {
        return Some(tr!(lang, "The miss lasted for the whole window.", "整个测量窗口都未达标。"));
    }

    let trial = over_time.trial;
    let subject = match (cell.trials > 1, miss.periods > 1) {
        (false, false) => lang.pick("The miss lasted", "未达标的时段为").to_owned(),
        (false, true) => lang.pick("The worst miss lasted", "最严重的时段为").to_owned(),
        (true, _) => {
            tr!(
                lang,
                "At worst, in trial {trial}, the miss lasted",
                "最严重的时段在第 {trial} 轮，为"
            )
        }
    };
    let from = moment(miss.period.from_us);
    let to = moment(miss.period.to_us);
    let began = if over_time.peak.is_some() { began(miss, lang) } else { String::new() };

    let faults = over_time.chart.faults.iter().map(|fault| fault.from_us);
    let fault = faults.filter(|from_us| *from_us <= miss.period.to_us).max().map(moment);
    let fault = fault.map_or_else(String::new, |at| {
        tr!(lang, "; a fault was injected at {at}", "；故障在 {at} 注入")
    });

    let period = tr!(
        lang,
        "{subject} from {from} to {to}{began}{fault}.",
        "{subject} {from} 至 {to}{began}{fault}。"
    );

    let again = match miss.met_again_us {
        Some(again_us) => met_again(miss, again_us, cell, lang),
        None if miss.period.to_us >= over_time.chart.length_us => {
            tr!(lang, "The SLO was not met again.", "此后直到测量结束都未恢复达标。")
        }
        // The miss ended, but the rest of the window shows no lasting recovery.
        None => return Some(period),
    };
    Some(tr!(lang, "{period} {again}", "{period}{again}"))
}

/// The offered rate at which `miss` began.
fn began(miss: &SloMiss, lang: Lang) -> String {
    let rate = number(miss.began_per_second);
    match miss.before_per_second.filter(|before| miss.began_per_second > RISE_FACTOR * before) {
        Some(before) if before <= 0.0 => tr!(
            lang,
            ", and began with {rate} requests/s after an idle second",
            "，始于空闲之后每秒 {rate} 个请求到来时"
        ),
        Some(before) => {
            let before = number(before);
            tr!(
                lang,
                ", and began when the load rose from {before} to {rate} requests/s",
                "，始于负载从每秒 {before} 个请求升至 {rate} 个时"
            )
        }
        None => tr!(
            lang,
            ", and began at a load of {rate} requests/s",
            "，开始时每秒收到 {rate} 个请求"
        ),
    }
}

fn met_again(miss: &SloMiss, again_us: u64, cell: &CellResult, lang: Lang) -> String {
    // A peak is only a point of reference if the SLO was missed during it.
    let missed = miss.period.from_us..again_us;
    let Some(peak) = cell.peak().filter(|peak| missed.contains(&peak.period.to_us)) else {
        let at = moment(again_us);
        return tr!(lang, "The SLO was met again from {at}.", "从 {at} 起恢复达标。");
    };
    let rate = number(peak.per_second);
    let after = duration((again_us - peak.period.to_us) as f64);
    tr!(
        lang,
        "The SLO was met again {after} after the peak of {rate}/s had ended.",
        "每秒 {rate} 个的峰值结束 {after} 后恢复达标。"
    )
}
