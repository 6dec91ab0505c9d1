//! Sentences about where a run fell short of its scenario: missed fault injections, holds that
//! were too short to meet them, stock that sold out too early, and load that was not served.

use itertools::Itertools;

use crate::comparison::pace::{SERVED_IN_FULL, Shortfall, shortfall};
use crate::order::Ordered;
use crate::report::conclusion::causes;
use crate::report::conclusion::names::{by_group, first_few, named};
use crate::report::group::Group;
use crate::run::CellResult;
use crate::run::metric::Latency;
use crate::run::wording::{duration, number};
use crate::text::lang::{Lang, tr};
use crate::text::message::Message;

fn list(items: &[String], lang: Lang) -> Option<String> {
    (!items.is_empty()).then(|| lang.list(&items.iter().map(String::as_str).collect_vec()))
}

pub(super) fn missed_injections(groups: &[Group<'_>], lang: Lang) -> Option<String> {
    let missed = named(groups).into_iter().filter_map(|(name, cell)| {
        let counts = cell.injections.filter(|it| it.proved < it.planned)?;
        let proved = counts.proved;
        let planned = counts.planned;
        Some(tr!(
            lang,
            "{name} received {proved} of {planned}",
            "{name} 计划 {planned} 次，实际 {proved} 次"
        ))
    });
    let cells = list(&missed.collect_vec(), lang)?;
    Some(tr!(
        lang,
        "Not all planned injections happened: {cells}.",
        "部分计划的注入没有发生：{cells}。"
    ))
}

/// What an outage of the servers means for holds that ended before it did.
pub(super) fn short_holds(groups: &[Group<'_>], lang: Lang) -> Option<String> {
    let is_short = |cell: &CellResult| {
        let reason = cell.overlaps().and_then(|found| Message::of(found.reason.as_ref()?));
        reason.is_some_and(|reason| reason.contains("untested-outage"))
    };
    let cells = groups.iter().flat_map(|group| &group.cells).filter(|cell| is_short(cell));
    let hold_us = cells.filter_map(|cell| Latency::Hold.of(cell)?.p50).reduce(f64::max)?;

    let names = by_group(groups, is_short, lang);
    let hold = duration(hold_us);
    Some(tr!(
        lang,
        "{names}: holds of {hold} ended before another client could ask the restored servers, so none had a second holder. A hold that outlasts the outage may still be lost; `lockbench choose` tests that.",
        "{names}：持锁 {hold}，在其他客户端能访问恢复后的服务器之前就已结束，因此没有出现第二个持锁者。比中断更长的持锁仍可能丢失，可用 `lockbench choose` 测试。"
    ))
}

/// Whether some trial of a flash sale sold its whole stock during the warm-up.
pub(super) fn sale_ended_early(cell: &CellResult) -> bool {
    cell.sale.is_some_and(|sale| sale.sold > 0 && sale.refused_before_lock > Some(0))
        && cell.head.sale_rounds().is_some()
        && cell.throughput.as_ref().is_some_and(|it| it.min <= 0.0)
}

pub(super) fn ended_sales(groups: &[Group<'_>], lang: Lang) -> Option<String> {
    let ended = named(groups).into_iter().filter(|(_, cell)| sale_ended_early(cell));
    let cells = list(&ended.map(|(name, _)| name).collect_vec(), lang)?;
    Some(tr!(
        lang,
        "{cells}: the stock sold out during the warm-up, so the rate is that of rejected buyers and says nothing about the lock. Set `warmup: 0s`, or raise `stock` or `rounds`.",
        "{cells}：库存在预热期间已售罄，测得的速率只是拒绝买家的速率，与锁无关。请设置 `warmup: 0s`，或增大 `stock` 或 `rounds`。"
    ))
}

/// A sentence for each of the cells that fell furthest behind their open-loop load, those without
/// faults first. A cell that missed its SLO has a sentence about that instead.
pub(super) fn unserved_load(groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let served_share = |rates: &Shortfall| rates.served / rates.offered;
    let behind = named(groups)
        .into_iter()
        .filter(|(_, cell)| !causes::is_told_with_slo(cell))
        .filter_map(|(name, cell)| Some((name, cell, shortfall(cell)?)))
        .ordered_by(|(.., a), (.., b)| served_share(a).total_cmp(&served_share(b)))
        .ordered_by_key(|(_, cell, _)| cell.head.fault != "none")
        .collect_vec();

    let sentences = behind.iter().filter_map(|(name, cell, Shortfall { offered, .. })| {
        // The window of a crowd ends with its last answer, so its mean offered rate means little.
        if cell.crowd_answers().is_some() {
            return Some(causes::speed(name, cell, lang) + &causes::ending(cell, lang));
        }

        // Tables show the median, which a few slow trials do not lower.
        let rates = cell.served_or_estimate()?;
        let (served, when) = if rates.median < SERVED_IN_FULL * offered {
            (rates.median, "")
        } else {
            (rates.min, lang.pick(" in its slowest trial", "最慢一轮"))
        };

        let offered = number(*offered);
        let served = number(served);
        let peak = causes::peak(cell, lang);
        let why = if cell.head.fault == "none" {
            causes::ending(cell, lang)
        } else {
            tr!(lang, " under its fault.", "（有故障注入）。")
        };
        Some(tr!(
            lang,
            "{name} served only {served} of {offered} offered requests/s{when}{peak}{why}",
            "{name} 每秒收到 {offered} 个请求，{when}只处理了 {served} 个{peak}{why}"
        ))
    });

    first_few(sentences, |more| {
        tr!(
            lang,
            "The offered load was not served in {more} more of the cells.",
            "另有 {more} 个单元未能处理全部负载。"
        )
    })
}
