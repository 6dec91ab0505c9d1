//! Sentences that say why the cells of a run are not faster.

use std::cmp::Reverse;

use itertools::Itertools;

use crate::cause::diagnose;
use crate::cause::kind::Cause;
use crate::comparison::pace::{masks_lock_speed, shortfall};
use crate::history::verdict::Verdict;
use crate::metrics::account::Account;
use crate::order::Order;
use crate::report::capacity::bottleneck;
use crate::report::causes::explain;
use crate::report::columns::{P99, SERVED};
use crate::report::conclusion::names::{by_group, first_few, named};
use crate::report::group::Group;
use crate::run::CellResult;
use crate::run::capacity::Bottleneck;
use crate::run::wording::{number, percentage};
use crate::text::lang::{Lang, tr};

/// Timeouts are mentioned if they end this share of the requests.
const TIMEOUT_SHARE_MIN: f64 = 0.01;

/// A cell that needs a sentence.
pub(super) struct Limited<'r> {
    pub(super) name: String,
    pub(super) cell: &'r CellResult,
    pub(super) cause: Option<Cause>,
    /// How badly it fared. The worst cell stands for all with the same cause and fault.
    pub(super) severity: f64,
}

/// One sentence for each cause, with the evidence of the cell that it slowed most. Cells that fell
/// behind their load or missed their SLO have sentences of their own.
pub(super) fn sentences(groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    first_few(described(&limited(groups), groups, lang).into_iter(), |more| {
        tr!(
            lang,
            "Other cells have {more} more of these limits; `--details` names them.",
            "其他单元另有 {more} 种瓶颈，详见 `--details`。"
        )
    })
}

/// Like [`sentences`], but only `count` of them, for the measured causes that limit the most cells.
pub(super) fn clearest(groups: &[Group<'_>], count: usize, lang: Lang) -> Vec<String> {
    let mut limited = limited(groups);
    let cells_by_cause = limited.iter().counts_by(|it| it.cause);
    limited.order_by_key(|it| {
        (it.cell.limited_by() == Some(Bottleneck::Unknown), Reverse(cells_by_cause[&it.cause]))
    });
    described(&limited, groups, lang).into_iter().take(count).collect()
}

fn limited<'r>(groups: &[Group<'r>]) -> Vec<Limited<'r>> {
    let cells = named(groups).into_iter().filter(|(_, cell)| needs_sentence(cell));
    let limited = cells.map(|(name, cell)| Limited {
        name,
        cell,
        cause: cell.account().map(|account| diagnose(account).cause),
        severity: cell.account().map_or(0.0, |account| account.explained().total_us()),
    });
    limited.collect()
}

fn described(limited: &[Limited<'_>], groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    by_cause(limited, groups, lang, |it| speed(&it.name, it.cell, lang) + &ending(it.cell, lang))
}

/// For each cause and fault, what `describe` says of its worst cell, and the names of the others.
pub(super) fn by_cause<'r>(
    limited: &[Limited<'r>],
    groups: &[Group<'_>],
    lang: Lang,
    describe: impl Fn(&Limited<'r>) -> String,
) -> Vec<String> {
    let kind = |it: &Limited<'r>| (it.cause, &it.cell.head.fault);
    let sentences = limited.iter().map(kind).unique().filter_map(|shared| {
        let alike = limited.iter().filter(|it| kind(it) == shared).collect_vec();
        let worst = alike.iter().max_by(|one, other| one.severity.total_cmp(&other.severity))?;
        let sentence = describe(worst);

        let is_other = |cell: &CellResult| {
            let id = &cell.head.id;
            *id != worst.cell.head.id && alike.iter().any(|it| it.cell.head.id == *id)
        };
        Some(match by_group(groups, is_other, lang) {
            others if others.is_empty() => sentence,
            others => {
                tr!(lang, "{sentence} Likewise: {others}.", "{sentence}同样的还有：{others}。")
            }
        })
    });
    sentences.collect()
}

/// Whether the sentences about its missed SLO give the rate of `cell`, and what limited it.
pub(super) fn is_told_with_slo(cell: &CellResult) -> bool {
    cell.missed_own_slo() && cell.limited_by().is_some()
}

/// Whether something but its scenario limits `cell`, and no other sentence says what.
pub(super) fn needs_sentence(cell: &CellResult) -> bool {
    let is_paced = cell.head.load == "closed" && masks_lock_speed(cell);
    cell.limited_by().is_some_and(|limit| limit != Bottleneck::OfferedLoad)
        && cell.verdict != Some(Verdict::Violated)
        && !is_paced
        && !is_told_with_slo(cell)
        && shortfall(cell).is_none()
}

/// Begins a sentence with the rate and the p99 of `cell`.
pub(super) fn speed(name: &str, cell: &CellResult, lang: Lang) -> String {
    let rate = SERVED.value(cell).show(lang);
    let p99 = P99.value(cell).show(lang);
    let peak = peak(cell, lang);
    tr!(
        lang,
        "{name} served {rate} requests/s (p99: {p99}){peak}",
        "{name} 每秒处理 {rate} 个请求（p99：{p99}）{peak}"
    )
}

/// Follows a mean rate of `cell` with the peak of its load, if that varies.
pub(super) fn peak(cell: &CellResult, lang: Lang) -> String {
    let Some(peak) = cell.peak() else { return String::new() };
    let rate = number(peak.per_second);
    tr!(lang, " on average, under a peak of {rate}/s", "，这是平均值，负载峰值为每秒 {rate} 个")
}

/// Ends a sentence about `cell` with its limit, and adds the evidence and the remedy.
pub(super) fn ending(cell: &CellResult, lang: Lang) -> String {
    match cell.limited_by().zip(cell.account()) {
        Some((limit, account)) => ending_with(limit, account, lang),
        None => lang.pick(".", "。").to_owned(),
    }
}

/// Ends a sentence with the `limit` that `account` shows, and adds the evidence and the remedy.
pub(super) fn ending_with(limit: Bottleneck, account: &Account, lang: Lang) -> String {
    let timeouts = match account.evidence.timeout_share {
        share if share < TIMEOUT_SHARE_MIN => String::new(),
        share if account.evidence.application.is_some() => {
            let share = percentage(share);
            tr!(lang, "; {share} were rejected as busy", "；{share} 因繁忙被拒绝")
        }
        share => {
            let share = percentage(share);
            tr!(lang, "; {share} timed out", "；{share} 等待超时")
        }
    };

    let explanation = explain(account, lang);
    if matches!(limit, Bottleneck::Unknown | Bottleneck::Slo) {
        let cause = if limit == Bottleneck::Unknown && diagnose(account).cause == Cause::Unexplained
        {
            lang.pick(", and no measured cause accounts for that", "，未测到足以解释它的原因")
        } else {
            ""
        };
        return tr!(lang, "{cause}{timeouts}. {explanation}", "{cause}{timeouts}。{explanation}");
    }

    let limit = bottleneck(limit, lang);
    tr!(
        lang,
        ", limited by {limit}{timeouts}. {explanation}",
        "，瓶颈是{limit}{timeouts}。{explanation}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::causes::tests::account;

    #[test]
    fn errors_are_not_introduced_as_no_cause() {
        let mut account = account("idle", "retry-delay-redis-py");
        account.evidence.error_share = 0.3;
        let ending = ending_with(Bottleneck::Unknown, &account, Lang::En);
        assert!(ending.contains("30.0% of the requests failed"), "{ending}");
        assert!(!ending.contains("no measured cause"), "{ending}");
    }
}
