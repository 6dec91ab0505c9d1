//! Sentences that say whether the SLO was met and, if not, when and why.

use itertools::Itertools;

use crate::cause::diagnose;
use crate::comparison::pace::SERVED_IN_FULL;
use crate::evidence::slo::{Slo, SloOutcome};
use crate::metrics::account::Account;
use crate::metrics::bottleneck::Bottleneck;
use crate::metrics::over_time::OverTime;
use crate::metrics::over_time::slo::SloMiss;
use crate::order::Ordered;
use crate::report::conclusion::causes::{self, Limited};
use crate::report::conclusion::names::{by_group, first_few, named};
use crate::report::group::Group;
use crate::report::summary::slo::SloResult;
use crate::run::extension::keyed::Extension as _;
use crate::run::extension::over_time::Objective;
use crate::run::extension::serving::SLO_ATTAINMENT;
use crate::run::wording::{duration, moment, number, percentage};
use crate::run::{CellResult, RunResult};
use crate::stats::rank::Rank;
use crate::text::lang::{Lang, tr};

/// The load rose at the start of a miss if it is this many times that of the second before.
const RISE_FACTOR: f64 = 1.5;

/// The sentences about the cells that missed the SLO of `run`, and about those that met it.
pub(super) fn sentences(run: &RunResult, groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let Some(objective) = Objective::of(&run.scenario) else { return Vec::new() };
    let percentile = Objective::percentile_of(&run.scenario);
    let words = Words { run, response: &objective.response, percentile, lang };

    let mut sentences = words.missed(groups);
    if !sentences.is_empty() && !run.is_gated_by(SLO_ATTAINMENT) {
        let share = words.required();
        sentences.push(tr!(
            lang,
            "To fail the run when the SLO is missed, add the gate `slo-attainment >= {share}`.",
            "如需在未达到 SLO 时让运行失败，请添加门禁 `slo-attainment >= {share}`。"
        ));
    }
    sentences.extend(words.met(groups));
    sentences.extend(words.undecided(groups));
    sentences
}

/// Writes the sentences about one SLO.
struct Words<'a> {
    run: &'a RunResult,
    /// The response time limit, as the scenario has it.
    response: &'a str,
    percentile: Rank,
    lang: Lang,
}

impl Words<'_> {
    /// The share of the requests that must be in time.
    fn required(&self) -> String {
        format!("{}%", (1_000.0 * (1.0 - self.percentile.beyond())).round() / 10.0)
    }

    /// The SLO, such as `99% within 200ms`.
    fn objective(&self) -> String {
        let share = self.required();
        let response = self.response;
        tr!(self.lang, "{share} within {response}", "{share} 的请求在 {response} 内完成")
    }

    /// Names the `chosen` cells after a colon; empty if the run has no other measured cell.
    fn names(&self, groups: &[Group<'_>], chosen: impl Fn(&CellResult) -> bool) -> String {
        if named(groups).iter().all(|(_, cell)| cell.verdict.is_none() || chosen(cell)) {
            return String::new();
        }
        let names = by_group(groups, chosen, self.lang);
        tr!(self.lang, "{names}: ", "{names}：")
    }

    fn met(&self, groups: &[Group<'_>]) -> Option<String> {
        let is_met = |cell: &CellResult| SloResult::of(self.run, cell) == Some(SloResult::Met);
        let met = named(groups).into_iter().filter(|(_, cell)| is_met(cell)).collect_vec();
        let lowest = met.iter().filter_map(|(_, cell)| cell.slo_attainment()).reduce(f64::min)?;

        let share = percentage(lowest);
        let least =
            if met.len() > 1 && lowest < 1.0 { self.lang.pick("at least ", "至少 ") } else { "" };
        let names = self.names(groups, is_met);
        let lead = self.lang.pick(if names.is_empty() { "The " } else { "the " }, "");
        let objective = self.objective();
        let closed = if met.iter().any(|(_, cell)| cell.head.load == "closed") {
            self.lang.pick(" Closed-loop load leaves out queueing.", "闭环负载不含排队时间。")
        } else {
            ""
        };
        Some(tr!(
            self.lang,
            "{names}{lead}SLO ({objective}) was met: {least}{share} of the requests were in time.{closed}",
            "{names}{lead}SLO（{objective}）已达标：{least}{share} 的请求按时完成。{closed}"
        ))
    }

    fn undecided(&self, groups: &[Group<'_>]) -> Option<String> {
        let slo = Slo::of(self.run);
        let reason = |cell: &CellResult| match slo.outcome(cell) {
            SloOutcome::Unknown(why) if cell.slo_attainment().is_some() => Some(why),
            _ => None,
        };

        let objective = self.objective();
        let reasons = named(groups).into_iter().filter_map(|(_, cell)| reason(cell)).unique();
        let sentences = reasons.map(|why| {
            let names = by_group(groups, |cell| reason(cell).as_ref() == Some(&why), self.lang);
            let why = self.lang.show(&why);
            tr!(
                self.lang,
                "{names}: the SLO ({objective}) is not confirmed: {why}.",
                "{names}：SLO（{objective}）未能确认：{why}。"
            )
        });
        sentences.reduce(|all, next| all + self.lang.pick(" ", "") + &next)
    }

    /// A few sentences for each cause of a miss, those without faults first.
    fn missed(&self, groups: &[Group<'_>]) -> Vec<String> {
        let cells =
            named(groups).into_iter().filter(|(_, cell)| SloResult::is_missed(self.run, cell));
        let missed = cells.map(|(name, cell)| Limited {
            name,
            cell,
            cause: self.account(cell).map(|account| diagnose(account).cause),
            severity: 1.0 - cell.slo_attainment().unwrap_or(0.0),
        });
        let missed = missed.ordered_by_key(|it| it.cell.head.fault != "none").collect_vec();

        let lang = self.lang;
        let sentences = causes::by_cause(&missed, groups, lang, |it| self.miss(it));
        first_few(sentences.into_iter(), |more| {
            tr!(
                lang,
                "Other cells missed the SLO for {more} more reasons; the table marks them.",
                "其他单元另因 {more} 种原因未达到 SLO，已在表中标出。"
            )
        })
    }

    /// When `cell` missed this SLO; `None` if its trials were checked against another one, or none.
    fn period<'c>(&self, cell: &'c CellResult) -> Option<&'c SloMiss> {
        let over_time = cell.over_time()?;
        let is_same = over_time.slo_percentile.as_deref() == Some(self.percentile.name());
        if is_same { over_time.slo_miss.as_ref() } else { None }
    }

    /// The account that explains the miss of `cell`; `None` under a fault.
    fn account<'c>(&self, cell: &'c CellResult) -> Option<&'c Account> {
        cell.limited_by().filter(|limit| *limit != Bottleneck::OfferedLoad)?;
        self.period(cell).and_then(|miss| miss.time_account.as_deref()).or(cell.account())
    }

    fn miss(&self, Limited { name, cell, severity, .. }: &Limited<'_>) -> String {
        let lang = self.lang;
        let objective = self.objective();
        let share = percentage(*severity);
        let how_much = tr!(
            lang,
            "{name} missed the SLO ({objective}): {share} of its requests were not served in time.",
            "{name} 未达到 SLO（{objective}）：{share} 的请求未能按时完成。"
        );

        // A crowd is one peak, with no load before or after it to compare that with.
        let is_crowd = cell.crowd_answers().is_some();
        let course = if is_crowd { None } else { self.period(cell).zip(cell.over_time()) };
        let when = course.map(|(miss, over_time)| when(miss, over_time, cell, lang));
        [Some(how_much), when, self.why(cell)].into_iter().flatten().join(lang.pick(" ", ""))
    }

    /// What `cell` served while it missed the SLO, and what limited it.
    fn why(&self, cell: &CellResult) -> Option<String> {
        let lang = self.lang;
        let account = self.account(cell)?;
        let has_own_account = self.period(cell).is_some_and(|miss| miss.time_account.is_some());
        let (subject, limit) = if has_own_account {
            (
                lang.pick("While it missed the SLO, it", "未达标期间"),
                diagnose(account).cause.bottleneck(),
            )
        } else {
            (lang.pick("It", ""), cell.limited_by()?)
        };

        let evidence = &account.evidence;
        let is_behind = evidence.served_per_second < SERVED_IN_FULL * evidence.offered_per_second;
        let served = number(evidence.served_per_second);
        let offered = number(evidence.offered_per_second);
        let ending = causes::ending_with(limit, account, lang);
        // The offered rate of a crowd depends on the period that it is averaged over.
        let has_offered_rate = evidence.open_load && cell.crowd_answers().is_none();
        Some(if has_offered_rate && is_behind {
            tr!(
                lang,
                "{subject} served only {served} of {offered} offered requests/s{ending}",
                "{subject}每秒收到 {offered} 个请求，只处理了 {served} 个{ending}"
            )
        } else {
            tr!(
                lang,
                "{subject} served {served} requests/s{ending}",
                "{subject}每秒处理 {served} 个请求{ending}"
            )
        })
    }
}

/// When the SLO was missed, at which rate that began, and when it was met again.
fn when(miss: &SloMiss, over_time: &OverTime, cell: &CellResult, lang: Lang) -> String {
    let trial = over_time.trial;
    let subject = match (cell.trials > 1, miss.periods > 1) {
        (false, false) => lang.pick("That lasted", "未达标的时段为").to_owned(),
        (false, true) => lang.pick("The worst period lasted", "最严重的时段为").to_owned(),
        (true, _) => {
            tr!(lang, "At worst, in trial {trial}, that lasted", "最严重的时段在第 {trial} 轮，为")
        }
    };
    if miss.periods == 0 {
        return lang
            .pick("They were spread over the window.", "这些请求分散在整个测量窗口中。")
            .to_owned();
    }

    if miss.period.length_us() == over_time.chart.length_us && cell.peak().is_none() {
        return lang.pick("That lasted for the whole window.", "整个测量窗口都未达标。").to_owned();
    }

    let from = moment(miss.period.from_us);
    let to = moment(miss.period.to_us);
    let began = if over_time.peak.is_some() { began(miss, lang) } else { String::new() };

    let faults = over_time.chart.faults.iter().map(|fault| fault.from_us);
    let fault = faults.filter(|from_us| *from_us <= miss.period.to_us).max().map(moment);
    let fault = fault.map_or_else(String::new, |at| {
        tr!(lang, "; a fault was injected at {at}", "；故障在 {at} 注入")
    });

    let again = met_again(miss, cell, lang);
    tr!(
        lang,
        "{subject} from {from} to {to}{began}{fault}. {again}",
        "{subject} {from} 至 {to}{began}{fault}。{again}"
    )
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

fn met_again(miss: &SloMiss, cell: &CellResult, lang: Lang) -> String {
    let peak = cell.peak();
    let rate = peak.map(|peak| number(peak.per_second)).unwrap_or_default();
    let Some(again_us) = miss.met_again_us else {
        let never = lang.pick("The SLO was not met again", "此后直到测量结束都未恢复达标");
        return match peak {
            Some(_) => tr!(
                lang,
                "{never}; the load peaked at {rate}/s.",
                "{never}；负载峰值为每秒 {rate} 个。"
            ),
            None => tr!(lang, "{never}.", "{never}。"),
        };
    };

    // A peak is only a point of reference if the SLO was missed during it.
    let at = moment(again_us);
    let reached = peak.filter(|it| (miss.period.from_us..again_us).contains(&it.period.to_us));
    match reached.map(|peak| duration((again_us - peak.period.to_us) as f64)) {
        Some(after) => tr!(
            lang,
            "The SLO was met again {after} after the peak of {rate}/s had ended.",
            "每秒 {rate} 个的峰值结束 {after} 后恢复达标。"
        ),
        None if peak.is_some() => tr!(
            lang,
            "The SLO was met again from {at}; the load peaked at {rate}/s.",
            "从 {at} 起恢复达标；负载峰值为每秒 {rate} 个。"
        ),
        None => tr!(lang, "The SLO was met again from {at}.", "从 {at} 起恢复达标。"),
    }
}
