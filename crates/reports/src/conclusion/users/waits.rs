//! Users who waited much longer than the latencies of a table show.

use results::run::CellResult;
use results::stats::percentiles::Percentile;
use text::lang::tr;

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};
use crate::value::Value;

pub(super) fn statement<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let lang = scope.lang;
    // A fault makes users wait as expected.
    if cell.head.has_fault() || !cell.winners_hide_waits() {
        return None;
    }

    let wait = cell.user_wait()?;
    let users = wait.time_us.count;
    let known = [(Percentile::P50, "p50"), (Percentile::P99, "p99")]
        .map(|(at, name)| (Value::user_wait(wait, at), name))
        .into_iter()
        .filter(|(value, _)| value.magnitude().is_some());
    let times = known
        .map(|(value, name)| {
            let time = value.show(lang);
            tr!(lang, "{time} ({name})", "{time}（{name}）")
        })
        .reduce(|one, other| tr!(lang, "{one} and {other}", "{one}和 {other}"))?;
    let retried = match wait.retried {
        0 => String::new(),
        count => tr!(lang, ", and {count} of them retried", "，其中 {count} 个重试过"),
    };
    let clause = tr!(
        lang,
        "{users} users waited {times} from their first attempt to their final answer{retried}. The usual p50 and p99 cover only successful attempts.",
        "{users} 个用户从首次尝试到得到最终答复，等待了 {times}{retried}。通常的 p50 和 p99 只统计成功的尝试。"
    );
    Some(
        Statement::clause(Kind::Waits, cell, clause).with_severity(wait.time_us.p50.unwrap_or(0.0)),
    )
}
