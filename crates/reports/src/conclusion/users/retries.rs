//! The requests that retries added, and an overload that they kept alive.

use results::metrics::over_time::retries::RetryOverload;
use results::run::CellResult;
use results::run::wording::{duration, moment, number};
use text::lang::{Lang, tr};

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statement<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let lang = scope.lang;
    let retries = cell.retries()?;
    let mean = number(retries.mean_per_user);
    let most = retries.most_per_user;
    let mut added = tr!(
        lang,
        "With retries, a user sent {mean} requests on average, and at most {most}.",
        "计入重试，每个用户平均发出 {mean} 个请求，最多 {most} 个。"
    );

    if let Some(overload) = retries.overload {
        let statement = Statement::clause(Kind::Retries, cell, sustained(&overload, cell, lang));
        return Some(
            statement.with_evidence([added]).with_severity(overload.period.length_us() as f64),
        );
    }
    if retries.sustained_overload == Some(false) {
        added += lang.pick(
            " Retries did not keep the overload alive after its peak.",
            "重试没有使过载在峰值之后持续。",
        );
    }
    Some(Statement::clause(Kind::Detail, cell, added))
}

/// For how long retries sustained the `overload` of `cell`, with the evidence and a remedy.
fn sustained(overload: &RetryOverload, cell: &CellResult, lang: Lang) -> String {
    let from = moment(overload.period.from_us);
    let length = duration(overload.period.length_us() as f64);
    let mut when = if overload.is_unfinished {
        tr!(lang, "from {from} until the window ended", "从 {from} 起直到测量结束")
    } else {
        tr!(lang, "for {length} from {from}", "从 {from} 起共 {length}")
    };
    if cell.trials > 1 {
        let trial = overload.trial;
        when += &tr!(lang, " in trial {trial}", "（第 {trial} 轮）");
    }

    let offered = number(overload.offered_per_second);
    let served = number(overload.served_per_second);
    let first = if overload.first_attempts_per_second > 0.0 {
        let first = number(overload.first_attempts_per_second);
        tr!(lang, "only {first}/s of them first attempts", "其中首次尝试只有 {first} 个")
    } else {
        lang.pick("all of them retries", "全部是重试").to_owned()
    };

    let remedy = if cell.head.has_backoff() {
        lang.pick("Retry less often, or back off for longer.", "请减少重试次数，或延长退避时间。")
    } else {
        lang.pick(
            "Retry less often, or back off with jitter (`backoff: exponential`).",
            "请减少重试次数，或使用带抖动的退避（`backoff: exponential`）。",
        )
    };
    tr!(
        lang,
        "retries kept the overload alive after its peak, {when}: it served {served} of {offered} requests/s, {first}. {remedy}",
        "重试使过载在峰值之后持续，{when}：每秒收到 {offered} 个请求，{first}，只处理了 {served} 个。{remedy}"
    )
}
