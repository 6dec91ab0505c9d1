//! Sentences that say why the cells of a run are not faster.

use itertools::Itertools;

use crate::cause::diagnose;
use crate::cause::kind::Cause;
use crate::comparison::pace::{masks_lock_speed, shortfall};
use crate::history::verdict::Verdict;
use crate::report::capacity::bottleneck;
use crate::report::causes::explain;
use crate::report::columns::{P99, SERVED};
use crate::report::conclusion::names::{by_group, first_few, named};
use crate::report::group::Group;
use crate::run::CellResult;
use crate::run::capacity::Bottleneck;
use crate::run::wording::{duration, percentage};
use crate::text::lang::{Lang, tr};

/// Timeouts are mentioned if they end this share of the requests.
const TIMEOUT_SHARE_MIN: f64 = 0.01;

/// A cell that needs a sentence.
struct Limited<'r> {
    name: String,
    cell: &'r CellResult,
    cause: Option<Cause>,
    /// The time of the requests that the cause explains.
    time_us: f64,
}

impl<'r> Limited<'r> {
    fn new(name: String, cell: &'r CellResult) -> Self {
        let cause = cell.account().map(|account| diagnose(account).cause);
        let time_us = cell.account().map_or(0.0, |account| account.explained().total_us());
        Self { name, cell, cause, time_us }
    }
}

/// One sentence for each cause, with the evidence of the cell that it slowed most. Cells that fell
/// behind their load have sentences of their own.
pub(super) fn sentences(groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let limited = named(groups).into_iter().filter(|(_, cell)| needs_sentence(cell));
    let limited = limited.map(|(name, cell)| Limited::new(name, cell)).collect_vec();

    let causes = limited.iter().map(|it| it.cause).unique();
    let sentences = causes.filter_map(|shared| {
        let alike = limited.iter().filter(|it| it.cause == shared).collect_vec();
        let worst = alike.iter().max_by(|one, other| one.time_us.total_cmp(&other.time_us))?;
        let sentence = of_cell(&worst.name, worst.cell, lang);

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

    first_few(sentences, |more| {
        tr!(
            lang,
            "Other cells have {more} more of these limits; `--details` names them.",
            "其他单元另有 {more} 种瓶颈，详见 `--details`。"
        )
    })
}

/// Whether something but its scenario limits `cell`, and no other sentence says what.
pub(super) fn needs_sentence(cell: &CellResult) -> bool {
    let is_paced = cell.head.load == "closed" && masks_lock_speed(cell) && !cell.many_missed_slo();
    cell.limited_by().is_some_and(|limit| limit != Bottleneck::OfferedLoad)
        && cell.verdict != Some(Verdict::Violated)
        && !is_paced
        && shortfall(cell).is_none()
}

fn of_cell(name: &str, cell: &CellResult, lang: Lang) -> String {
    let speed = speed(name, cell, lang);
    let ending = ending(cell, lang);
    if !cell.many_missed_slo() {
        return speed + &ending;
    }

    let share = percentage(1.0 - cell.slo_attainment().unwrap_or(0.0));
    let slo = cell.account().and_then(|it| it.evidence.slo_us).map(duration).unwrap_or_default();
    tr!(
        lang,
        "{speed}, and {share} were not served within {slo}{ending}",
        "{speed}，{share} 的请求未在 {slo} 内完成{ending}"
    )
}

/// Begins a sentence with the rate and the p99 of `cell`.
pub(super) fn speed(name: &str, cell: &CellResult, lang: Lang) -> String {
    let rate = SERVED.value(cell).show(lang);
    let p99 = P99.value(cell).show(lang);
    tr!(
        lang,
        "{name} served {rate} requests/s (p99: {p99})",
        "{name} 每秒处理 {rate} 个请求（p99：{p99}）"
    )
}

/// Ends a sentence about `cell` with its limit, and adds the evidence and the remedy.
pub(super) fn ending(cell: &CellResult, lang: Lang) -> String {
    let Some((limit, account)) = cell.limited_by().zip(cell.account()) else {
        return lang.pick(".", "。").to_owned();
    };

    let timeouts = match account.evidence.timeout_share {
        share if share < TIMEOUT_SHARE_MIN => String::new(),
        share if cell.head.is_application() => {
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
        let cause = if limit == Bottleneck::Unknown {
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
