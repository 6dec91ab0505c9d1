//! Where the scenario, and not the lock, sets a rate.

use results::comparison::pace::{Cap, Pace};
use results::metrics::bottleneck::Bottleneck;
use results::run::{CellResult, RunResult};
use text::lang::{Lang, tr};

use crate::conclusion::gaps::sale_ended_early;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let of_cells = scope.cells.iter().flat_map(|cell| {
        let clauses = limits(cell, scope.lang).into_iter();
        clauses.map(|clause| Statement::clause(Kind::Assumption, cell, clause.to_owned()))
    });
    let ceiling = ceiling(scope.run, scope.lang).map(|it| Statement::new(Kind::Caveat, it));
    of_cells.chain(ceiling).collect()
}

/// A clause for each limit of the scenario that sets a rate of `cell`.
fn limits(cell: &CellResult, lang: Lang) -> Vec<&'static str> {
    // A sale that ended in the warm-up has a sentence of its own.
    if sale_ended_early(cell) {
        return Vec::new();
    }

    let is_late = cell.missed_own_slo() && cell.limited_by.is_some();
    let database = cell.head.has_database();
    let pace = Pace::of(cell).filter(|pace| match pace {
        // A database is compared by its orders, and nothing else matters once they have run out.
        _ if database && Cap::is_stock(cell) => false,
        // A crowd is always served in the end, because its window lasts that long.
        Pace::Schedule if cell.crowd_answers().is_some() => {
            cell.limited_by == Some(Bottleneck::OfferedLoad)
        }
        // Another sentence says why the load was served, but late.
        Pace::Schedule => !is_late,
        // A transaction is what is being measured, and holds that overlap do not queue.
        Pace::HoldTime => !database && cell.overlaps().is_none_or(|overlaps| overlaps.count == 0),
        _ => true,
    });

    // Buyers who missed their SLO waited for something other than the stock.
    let is_beside_the_point = Cap::is_stock(cell) && is_late;
    let cap = if is_beside_the_point { None } else { Cap::of(cell) };
    let cap = cap.map(|cap| cap_clause(cap, lang));
    cap.into_iter().chain(pace.map(|pace| pace_clause(pace, lang))).collect()
}

const fn cap_clause(cap: Cap, lang: Lang) -> &'static str {
    match cap {
        Cap::Stock => lang.pick(
            "the sale ended, so the stock sets the rate of orders, not the lock.",
            "库存已售罄，因此订单速率由库存决定，而不是锁。",
        ),
        Cap::PartOfStock => lang.pick(
            "part of the stock sold out, which limits the rate of orders.",
            "部分库存已售罄，订单速率因此受限。",
        ),
        Cap::Quota => lang.pick(
            "the quota sets the number admitted; served/s includes the rejections.",
            "放行数由限流额度决定；处理请求/秒包含被拒绝的请求。",
        ),
        Cap::Ticks => lang.pick(
            "the schedule of the job sets the number of runs; served/s includes the rejections.",
            "执行次数由任务的调度决定；处理请求/秒包含被拒绝的请求。",
        ),
    }
}

const fn pace_clause(pace: Pace, lang: Lang) -> &'static str {
    match pace {
        Pace::Schedule => lang.pick("the offered load sets the rate.", "速率由施加的负载决定。"),
        Pace::ThinkTime => lang.pick("the think time sets the rate.", "速率由思考时间决定。"),
        Pace::Ceiling => {
            lang.pick("the ceiling or the think time sets the rate.", "速率由上限或思考时间决定。")
        }
        Pace::HoldTime => lang.pick("the hold time sets the rate.", "速率由持锁时间决定。"),
        Pace::PreCheck | Pace::CacheHits => {
            lang.pick("most of the requests needed no lock.", "大部分请求无需加锁。")
        }
    }
}

/// A sentence if the load ceiling of a server delayed commands. A run records that only as a
/// warning.
fn ceiling(run: &RunResult, lang: Lang) -> Option<String> {
    run.warnings.iter().any(|warning| warning.includes("ceiling-delayed")).then(|| {
        tr!(
            lang,
            "The load ceiling of a server delayed commands, so it may set the rates.",
            "服务器的负载上限延迟了部分命令，速率可能由它决定。"
        )
    })
}
