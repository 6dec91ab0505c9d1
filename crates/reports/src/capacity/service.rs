//! What a capacity search says about the families of a capture.

use results::run::capacity::{Bottleneck, FamilyLimit, Footprint, Sizing};
use results::run::wording::{load, multiple, number, percentage};
use results::run::{CellResult, GateOutcome};
use text::lang::{Lang, tr};
use text::quantity::significant;

use crate::capacity::answer::Answer;
use crate::statement::{Kind, Statement};

/// A clause that names the family which limits the service, and the next one. There is none if the limit was
/// not at the locks.
pub(super) fn limit(answer: &Answer<'_>, lang: Lang) -> Option<String> {
    use Bottleneck::{Deadlock, HotKey, RetryDelay, Slo, Starvation};

    let [first, next, ..] = &answer.found.families[..] else { return None };
    let is_at_locks =
        matches!(answer.found.limited_by, HotKey | RetryDelay | Deadlock | Starvation | Slo);
    if !is_at_locks || first.at_least || answer.found.rate <= 0.0 {
        return None;
    }

    let name = &first.family;
    let FamilyLimit { family, factor, at_least, .. } = next;
    let load = multiple(significant(factor * answer.estimate(), 2));
    Some(if *at_least {
        tr!(
            lang,
            "the rate is limited by `{name}`; by simulation, no other family would limit it below {load}x.",
            "瓶颈是 `{name}`；按模拟，{load}x 以下其他各类锁都不会成为瓶颈。"
        )
    } else {
        tr!(
            lang,
            "the rate is limited by `{name}`; by simulation, `{family}` would limit it next, at about {load}x.",
            "瓶颈是 `{name}`；按模拟，下一个瓶颈是 `{family}`，约在 {load}x。"
        )
    })
}

pub(super) fn statements<'r>(
    answer: &Answer<'_>,
    cell: &'r CellResult,
    lang: Lang,
) -> Vec<Statement<'r>> {
    let caveats = [single_tries(answer, cell, lang), late_family(answer, cell, lang)];
    let caveats = caveats.into_iter().flatten().map(|it| Statement::clause(Kind::Caveat, cell, it));
    let footprint = answer.found.target.as_ref().and_then(|sizing| footprint(sizing, lang));
    let rule = (cell.head.families().len() > 1).then(|| tr!(
        lang,
        "The requests of each family must also meet that limit by themselves. A probe shows the lowest share in time.",
        "每类锁的请求还须各自满足该限值。每次探测显示的是最低的达标比例。"
    ));
    caveats
        .chain(footprint.map(|it| Statement::clause(Kind::Advice, cell, it)))
        .chain(rule.map(|it| Statement::new(Kind::Assumption, it)))
        .collect()
}

/// Says that the answer counts denied tries as failures, if that may decide it.
fn single_tries(answer: &Answer<'_>, cell: &CellResult, lang: Lang) -> Option<String> {
    let tightest = answer.found.families.first();
    let mut failing = cell.head.families().iter().filter(|it| it.tries_once && !it.is_optional);
    let name = &failing.find(|it| tightest.is_none_or(|limit| limit.family == it.name))?.name;
    (answer.outcome() != Some(GateOutcome::Pass)).then(|| {
        tr!(
            lang,
            "clients try `{name}` only once, and each denial counts as a failure; if they go on without the lock, write `denied: served` in `replay`.",
            "客户端对 `{name}` 只尝试一次，每次被拒绝都算作失败；如果它们不加锁也继续处理，请在 `replay` 中写 `denied: served`。"
        )
    })
}

/// Names the family whose requests are late even at the lowest load.
fn late_family(answer: &Answer<'_>, cell: &CellResult, lang: Lang) -> Option<String> {
    let name = cell.worst_family().filter(|_| answer.found.rate <= 0.0)?;
    Some(tr!(
        lang,
        "the requests for `{name}` are late most often; if the SLO does not apply to them, remove it from `families`.",
        "`{name}` 的请求超时最多；如果 SLO 不适用于它们，请将其从 `families` 中删除。"
    ))
}

fn footprint(sizing: &Sizing, lang: Lang) -> Option<String> {
    let Footprint { in_flight, peak_in_flight, server_cpu, connections } = sizing.footprint?;
    let target = load(sizing.rate, sizing.scale);
    let [mean, peak] = [in_flight, peak_in_flight].map(number);
    let requests = tr!(
        lang,
        "at {target}, about {mean} requests hold a lock or wait for one, and {peak} in the busiest second.",
        "在 {target} 下，平均约有 {mean} 个请求在持锁或等锁，最繁忙的一秒约有 {peak} 个。"
    );
    let server = server_cpu.map(percentage).zip(connections).map(|(cpu, count)| {
        tr!(
            lang,
            " The lock server uses about {cpu} of one core, and has up to {count} connections.",
            "锁服务器约占用单核的 {cpu}，连接数最多为 {count}。"
        )
    });
    Some(requests + &server.unwrap_or_default())
}
