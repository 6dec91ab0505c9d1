//! When a crowd had its answers, and what they were.

use itertools::Itertools as _;
use results::metrics::over_time::crowd::CrowdAnswers;
use results::run::CellResult;
use results::run::wording::duration;
use text::lang::{Lang, tr};

use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statement<'r>(scope: &Scope<'r>, cell: &'r CellResult) -> Option<Statement<'r>> {
    let lang = scope.lang;
    let crowd = cell.crowd_answers()?;
    let mut clause = outcome(cell, &crowd, lang);
    // A load that was stopped or interrupted leaves users unanswered by itself.
    if crowd.unanswered > 0 && !scope.run.partial {
        clause += &remedy(&crowd, lang);
    }

    // One user without an answer is worse than any wait.
    let severity = crowd.unanswered as f64 - (crowd.last_answer_us.max(1) as f64).recip();
    Some(Statement::clause(Kind::Crowd, cell, clause).with_severity(severity))
}

fn outcome(cell: &CellResult, crowd: &CrowdAnswers, lang: Lang) -> String {
    let CrowdAnswers { trial, users, unanswered, .. } = *crowd;
    let worst = if cell.trials > 1 {
        tr!(lang, "at worst, in trial {trial}, ", "在最差的第 {trial} 轮中，")
    } else {
        String::new()
    };

    let answers = answers(cell, crowd, lang);
    if unanswered == 0 {
        let time = duration(crowd.last_answer_us as f64);
        tr!(
            lang,
            "{worst}all {users} users had their answer after {time}: {answers}.",
            "{worst}{users} 个用户在 {time} 后全部得到答复：{answers}。"
        )
    } else if answers.is_empty() {
        tr!(
            lang,
            "{worst}none of the {users} users had an answer when the trial ended.",
            "{worst}测量结束时 {users} 个用户都未得到答复。"
        )
    } else {
        tr!(
            lang,
            "{worst}{unanswered} of {users} users had no answer when the trial ended; {answers}.",
            "{worst}测量结束时 {users} 个用户中有 {unanswered} 个未得到答复；{answers}。"
        )
    }
}

/// Lists the users by their final answer.
fn answers(cell: &CellResult, crowd: &CrowdAnswers, lang: Lang) -> String {
    let rejected = if cell.sale.is_some() && !cell.head.is_application() {
        lang.pick("found it sold out", "个遇到售罄")
    } else {
        lang.pick("got a rejection", "个被业务拒绝")
    };
    let timed_out = if cell.head.is_application() {
        lang.pick("found it busy", "个因繁忙被拒绝")
    } else if cell.head.lapses() {
        lang.pick("hit the rate limit", "个被限流")
    } else {
        lang.pick("timed out", "个等待超时")
    };

    let kinds = [
        (crowd.succeeded, lang.pick("succeeded", "个成功")),
        (crowd.rejected, rejected),
        (crowd.timed_out, timed_out),
        (crowd.failed, lang.pick("failed", "个出错")),
    ];
    let seen = kinds.into_iter().filter(|(count, _)| *count > 0);
    seen.map(|(count, words)| format!("{count} {words}")).join(lang.pick(", ", "，"))
}

/// Why some users of `crowd` had no answer, and what would give them one.
fn remedy(crowd: &CrowdAnswers, lang: Lang) -> String {
    let dropped = crowd.dropped;
    if dropped > 0 {
        tr!(
            lang,
            " The load generator dropped {dropped} because its queues were full: raise `clients.instances`.",
            "负载生成器因队列已满丢弃了 {dropped} 个：请增大 `clients.instances`。"
        )
    } else if crowd.lost_client {
        lang.pick(" A client that died took its users with it.", "客户端终止后，其用户也随之丢失。")
            .to_owned()
    } else {
        lang.pick(
            " Raise `measure` to wait for the others.",
            "如需等待其余用户，请增大 `measure`。",
        )
        .to_owned()
    }
}
