//! What each cell served, and why it is not faster.

use results::cause::diagnose;
use results::comparison::pace::{Cap, SERVED_IN_FULL, masks_lock_speed, shortfall};
use results::metrics::account::Account;
use results::metrics::over_time::period::Period;
use results::run::CellResult;
use results::run::capacity::Bottleneck;
use results::run::wording::{duration, number, percentage};
use text::lang::{Lang, tr};

use crate::capacity::bottleneck;
use crate::causes::explain_cell;
use crate::columns::{SERVED, tail};
use crate::conclusion::gaps::{lost_requests, sale_ended_early};
use crate::conclusion::needs::slo;
use crate::conclusion::periods;
use crate::ranking::eligible;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};
use crate::summary::slo::SloResult;

/// Timeouts are mentioned if they end this share of the requests.
const TIMEOUT_SHARE_MIN: f64 = 0.01;

/// The rate of `cell` and its limit. That has the `usual` kind, unless it missed its SLO or its load,
/// or the limit is a defect.
pub(super) fn statement<'r>(
    scope: &Scope<'r>,
    cell: &'r CellResult,
    usual: Kind,
) -> Option<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let is_missed = SloResult::is_missed(run, cell);
    let late = if is_missed { cell.slo_attainment_or_estimate() } else { None };
    let kept = late.or_else(|| shortfall(cell).map(|it| it.served / it.offered));
    let is_telling = eligible(cell) && !sale_ended_early(cell) && !Cap::is_stock(cell);
    if kept.is_none() && !is_telling || periods::explains(cell) {
        return None;
    }

    let is_paced = !is_missed && cell.head.load == "closed" && masks_lock_speed(cell);
    let limit = cell.limited_by.filter(|it| *it != Bottleneck::OfferedLoad && !is_paced);
    // Requests that were lost with an instance have no recorded time.
    let miss = if is_missed { slo::period(run, cell) } else { None };
    let miss = miss.filter(|miss| miss.periods > 0 || lost_requests(cell, lang).is_none());
    let period = limit.and(cell.account_of_miss());
    let timeouts = period.map(|it| it.evidence.timeout_share).or_else(|| cell.timeout_share());
    let rate = match period.zip(cell.over_time.as_deref().and_then(|it| it.slo_miss.as_ref())) {
        Some((account, miss)) => during_miss(cell, miss.period, account, lang),
        None => overall(scope, cell)?,
    };
    let cause = limit.zip(cell.deciding_account());

    let name = scope.who(&[cell]);
    let (ending, evidence) = ending(cell, cause, timeouts.unwrap_or_default(), lang);
    let statement = |kind| Statement::new(kind, format!("{name} {rate}{ending}")).about(cell);
    let Some(kept) = kept else {
        let is_defect = cause.is_some_and(|(_, account)| diagnose(account).cause.is_defect());
        let kind = if is_defect { Kind::Limit } else { usual };
        return Some(statement(kind).with_evidence(evidence));
    };

    // Any miss without a fault is worse than one that a fault explains.
    let severity = f64::from(!cell.head.has_fault()) - kept;
    let evidence = evidence.into_iter().chain(miss.and_then(|miss| slo::when(miss, cell, lang)));
    let kind = if is_missed || !cell.head.has_fault() { Kind::Limit } else { Kind::Detail };
    Some(statement(kind).with_evidence(evidence).with_severity(severity))
}

/// What `cell` served in its windows, and of how much if that was not all.
fn overall(scope: &Scope<'_>, cell: &CellResult) -> Option<String> {
    let lang = scope.lang;
    let rates = cell.served_or_estimate()?;
    let peak = cell.peak().map(|peak| number(peak.per_second)).map_or_else(String::new, |rate| {
        tr!(lang, " on average, under a peak of {rate}/s", "，这是平均值，负载峰值为每秒 {rate} 个")
    });

    // The window of a crowd ends with its last answer, so its mean offered rate means little.
    let rate = match shortfall(cell) {
        Some(it)
            if cell.crowd_answers().is_none() && rates.median < SERVED_IN_FULL * it.offered =>
        {
            only(rates.median, it.offered, lang)
        }
        Some(it) if cell.crowd_answers().is_none() => {
            only(rates.min, it.offered, lang) + lang.pick(" in its slowest trial", "（最慢一轮）")
        }
        _ => {
            let rate = SERVED.value(cell).show(lang);
            let percentile = tail(scope.run).name(lang);
            let time = tail(scope.run).value(cell).show(lang);
            tr!(
                lang,
                "served {rate} requests/s ({percentile}: {time})",
                "每秒处理 {rate} 个请求（{percentile}：{time}）"
            )
        }
    };
    Some(rate + &peak)
}

/// What `cell` served in the `period` in which it missed the SLO, and which has this `account`.
fn during_miss(cell: &CellResult, period: Period, account: &Account, lang: Lang) -> String {
    let served = account.evidence.served_per_second;
    let offered = account.evidence.offered_per_second;
    let has_offered_rate = account.evidence.open_load && cell.crowd_answers().is_none();
    if has_offered_rate && served < SERVED_IN_FULL * offered {
        let rate = only(served, offered, lang);
        let length = duration(period.length_us() as f64);
        return tr!(lang, "{rate} for {length}", "有 {length} {rate}");
    }

    let served = number(served);
    tr!(
        lang,
        "served {served} requests/s while it missed the SLO",
        "未达标期间每秒处理 {served} 个请求"
    )
}

fn only(served: f64, offered: f64, lang: Lang) -> String {
    let [served, offered] = [served, offered].map(number);
    tr!(
        lang,
        "served only {served} of {offered} offered requests/s",
        "每秒收到 {offered} 个请求，只处理了 {served} 个"
    )
}

/// The end of a sentence that names the limit of `cause`, and the evidence for it. Where no limit has
/// a name, the evidence takes its place.
fn ending(
    cell: &CellResult,
    cause: Option<(Bottleneck, &Account)>,
    timeout_share: f64,
    lang: Lang,
) -> (String, Option<String>) {
    let Some((limit, account)) = cause else { return (lang.stop().to_owned(), None) };
    let share = percentage(timeout_share);
    let timeouts = match account.evidence.application {
        _ if timeout_share < TIMEOUT_SHARE_MIN => String::new(),
        Some(_) => tr!(lang, "; {share} were rejected as busy", "；{share} 因繁忙被拒绝"),
        None => tr!(lang, "; {share} timed out", "；{share} 等待超时"),
    };

    // An earlier version may have saved another limit than this one concludes.
    let evidence = (diagnose(account).cause.bottleneck() == limit)
        .then(|| explain_cell(&cell.head, account, lang));
    if let (Bottleneck::Unknown | Bottleneck::Slo, Some(evidence)) = (limit, &evidence) {
        return (tr!(lang, "{timeouts}. {evidence}", "{timeouts}。{evidence}"), None);
    }
    let limit = bottleneck(limit, lang);
    (tr!(lang, ", limited by {limit}{timeouts}.", "，瓶颈是{limit}{timeouts}。"), evidence)
}

#[cfg(test)]
mod tests {
    use results::cause::saved::account;

    use super::*;

    #[test]
    fn errors_are_not_introduced_as_no_cause() {
        let mut account = account("idle", "retry-delay-redis-py");
        account.evidence.error_share = 0.3;
        let (ending, _) = ending(
            &results::run::sample::run().cells[0],
            Some((Bottleneck::Unknown, &account)),
            0.0,
            Lang::En,
        );
        assert!(ending.contains("30.0% of the requests failed"), "{ending}");
        assert!(!ending.contains("measured cause"), "{ending}");
    }
}
