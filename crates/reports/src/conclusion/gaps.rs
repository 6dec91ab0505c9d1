//! Where a run fell short of its scenario: missed fault injections, holds that were too short to
//! meet them, and stock that sold out too early.

use history::injection::property::Property;
use results::run::CellResult;
use results::run::queries::serving::REQUESTS;
use results::run::wording::percentage;
use text::lang::{Lang, tr};

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let clauses = [missed_injections, short_holds, lost_requests, ended_sale].into_iter();
    clauses
        .flat_map(|clause| scope.clauses(Kind::Caveat, |cell| clause(cell, scope.lang)))
        .collect()
}

fn missed_injections(cell: &CellResult, lang: Lang) -> Option<String> {
    let counts = cell.injections.filter(|it| it.proved < it.planned)?;
    let proved = counts.proved;
    let planned = counts.planned;
    Some(tr!(
        lang,
        "only {proved} of {planned} planned injections happened.",
        "计划注入 {planned} 次，实际只有 {proved} 次。"
    ))
}

fn short_holds(cell: &CellResult, lang: Lang) -> Option<String> {
    cell.overlaps()?.reason.as_ref()?.includes("untested-outage").then(|| {
        tr!(
            lang,
            "the holds ended before the outage did. A longer one may be lost; `lockbench choose` \
             tests that.",
            "持锁在中断结束之前就已结束。更长的持锁仍可能丢失，可用 `lockbench choose` 测试。"
        )
    })
}

/// Tells apart the requests that were due at a killed instance, which no other takes over.
pub(super) fn lost_requests(cell: &CellResult, lang: Lang) -> Option<String> {
    let kills = cell.head.has_fault_that(Property::KillsClient);
    let offered = cell.trial_total(REQUESTS)? as f64;
    let begun = cell.outcomes?.total() as f64;
    if !kills || !cell.missed_own_slo() || begun >= offered || begun < 1.0 {
        return None;
    }

    let lost = percentage(1.0 - begun / offered);
    let others = percentage(cell.served_in_time()?.round() / begun);
    Some(tr!(
        lang,
        "{lost} of the requests were lost with the killed instance; {others} of the others were in time.",
        "{lost} 的请求随被杀死的实例一起丢失；其余请求中有 {others} 按时完成。"
    ))
}

/// Whether some trial of a flash sale sold its whole stock during the warm-up.
pub(super) fn sale_ended_early(cell: &CellResult) -> bool {
    cell.sale.is_some_and(|sale| sale.sold > 0 && sale.refused_before_lock > Some(0))
        && cell.head.sale_rounds().is_some()
        && cell.throughput.as_ref().is_some_and(|it| it.min <= 0.0)
}

fn ended_sale(cell: &CellResult, lang: Lang) -> Option<String> {
    sale_ended_early(cell).then(|| {
        tr!(
            lang,
            "the stock sold out during the warm-up, so the rate says nothing about the lock. \
             Set `warmup: 0s`, or raise `stock` or `rounds`.",
            "库存在预热期间已售罄，测得的速率与锁无关。\
             请设置 `warmup: 0s`，或增大 `stock` 或 `rounds`。"
        )
    })
}
