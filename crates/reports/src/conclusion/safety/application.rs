//! The application around a lock: what its users notice, its mistakes, its deadlocks, and its database.

use history::http::invariants::BROKEN_INVARIANT;
use history::http::staleness::STALE_READ;
use history::request_errors::REJECTED_TRANSACTION;
use results::http::limiter::shortfall::LOCK_OUT;
use results::run::cell::{RELEASE_BEFORE_COMMIT, SNAPSHOT_BEFORE_LOCK};
use results::run::queries::serving::DEADLOCKED_SHARE;
use results::run::{CellResult, wording};
use text::lang::{Lang, tr};
use text::prose::list;

use crate::business_columns::DEADLOCK_LENGTH;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(super) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let lang = scope.lang;
    let mut all = scope.clauses(Kind::Defect, |cell| noticed(cell, lang));
    all.extend(scope.clauses(Kind::Defect, |cell| mistake(cell, lang).map(str::to_owned)));
    all.extend(scope.clauses(Kind::Defect, |cell| rejected_transactions(cell, lang)));
    all.extend(scope.clauses(Kind::Defect, |cell| deadlocks(cell, lang)));
    all
}

/// An example of a lock-out, a stale read or a broken invariant.
fn noticed(cell: &CellResult, lang: Lang) -> Option<String> {
    cell.findings().find_map(|(kind, found)| {
        let count = found.count;
        let example = lang.show(found.examples.first()?);
        Some(match kind.name() {
            LOCK_OUT => tr!(
                lang,
                "the limiter locked users out ({count} rejected): {example}. `lockbench audit` measures its quota, and who shares it.",
                "限流器把用户拒之门外（误拒 {count} 次）：{example}。`lockbench audit` 可测出其实际限额及共用范围。"
            ),
            STALE_READ => tr!(
                lang,
                "the cache was stale after {count} of its updates: {example}.",
                "缓存在 {count} 次更新之后返回了旧值：{example}。"
            ),
            BROKEN_INVARIANT => tr!(
                lang,
                "broken invariants ({count}), such as: {example}. `lockbench audit` names the cause.",
                "有 {count} 处违反不变式，例如：{example}。`lockbench audit` 可指出原因。"
            ),
            _ => return None,
        })
    })
}

/// How the application uses a correct lock wrongly.
fn mistake(cell: &CellResult, lang: Lang) -> Option<&'static str> {
    if cell.overlaps()?.count > 0 {
        return cell.head.is_local_only().then_some(lang.pick(
            "each instance has its own mutex, so the instances do not exclude each other.",
            "每个实例各有一把互斥锁，实例之间互不排斥。",
        ));
    }

    let damaged = cell.findings().any(|(kind, found)| kind.is_damage() && found.count > 0);
    Some(match &*cell.head.caller {
        RELEASE_BEFORE_COMMIT if damaged => lang.pick(
            "the lock held, but the write came after its release, so the next holder read old \
             data. Release after the commit.",
            "锁没有失效，但写入发生在释放锁之后，下一个持锁者读到了旧数据。请在提交之后再释放锁。",
        ),
        SNAPSHOT_BEFORE_LOCK if damaged => lang.pick(
            "the lock held, but the transaction took its snapshot before the acquisition, so it \
             read old data. Acquire before the transaction begins.",
            "锁没有失效，但事务在加锁之前就建立了快照，因此读到了旧数据。请在事务开始之前加锁。",
        ),
        RELEASE_BEFORE_COMMIT if cell.head.guard == "none" && rejected(cell) == 0 => lang.pick(
            "the lock held, and no anomaly was seen, but the write came after its release. That is \
             still unsafe.",
            "锁没有失效，也未发现数据异常，但写入发生在释放锁之后，这仍然不安全。",
        ),
        _ => return None,
    })
}

fn rejected(cell: &CellResult) -> u64 {
    cell.errors.get(REJECTED_TRANSACTION).copied().unwrap_or(0)
}

/// The transactions that a database rejected, instead of letting them overwrite newer data.
fn rejected_transactions(cell: &CellResult, lang: Lang) -> Option<String> {
    if rejected(cell) == 0 {
        return None;
    }
    let why = match &*cell.head.caller {
        SNAPSHOT_BEFORE_LOCK => {
            lang.pick("their snapshot was taken before the lock", "其快照建立于加锁之前")
        }
        RELEASE_BEFORE_COMMIT => lang.pick(
            "the previous holder's write came after its release",
            "上一个持锁者的写入发生在释放锁之后",
        ),
        _ => lang.pick("they conflicted with others", "它们与其他事务冲突"),
    };
    Some(tr!(
        lang,
        "the database rejected transactions because {why}; those orders failed.",
        "数据库拒绝了部分事务，原因是{why}；这些订单失败了。"
    ))
}

/// How the deadlocks of `cell` ended, and how long they lasted.
fn deadlocks(cell: &CellResult, lang: Lang) -> Option<String> {
    let ends = [
        lang.pick("the server's detection", "服务端检测"),
        lang.pick("an acquire timeout", "加锁超时"),
        lang.pick("an expired lease", "租约过期"),
        lang.pick("an error or the end of the trial", "错误或本轮结束"),
    ];
    let counts = cell.deadlocks()?.into_iter().zip(ends).filter(|(count, _)| *count > 0);
    let each = counts.map(|(count, end)| tr!(lang, "{count} by {end}", "{count} 次由{end}解除"));
    let each = list(each, lang);
    let length = wording::duration(DEADLOCK_LENGTH.value(cell).magnitude()?);
    let share = wording::percentage(cell.trial_median(DEADLOCKED_SHARE)?);
    Some(tr!(
        lang,
        "deadlocked {share} of the time. Deadlocks ended after a median of {length}: {each}.",
        "{share} 的时间处于死锁。死锁持续时间的中位数为 {length}：{each}。"
    ))
}
