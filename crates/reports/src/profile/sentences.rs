//! The answer of a profile, and what stays unknown.

use history::arrivals::profile::{Doubt, LockFamily, Profile};
use results::run::wording::{duration, number, whole_percent};
use text::lang::{Lang, tr};

use crate::profile::table::FAMILIES_MAX;

/// The most families that the answer names for their leases.
const NAMED_MAX: usize = 3;

pub(super) fn answer(profile: &Profile, lang: Lang) -> Vec<String> {
    let Profile { commands, .. } = profile;
    let time = duration(profile.seconds * 1e6);
    let Some((first, hold)) = profile.families.first().and_then(|it| Some((it, it.hold?))) else {
        return vec![tr!(
            lang,
            "No lock was acquired and released in these {time}, among {commands} commands.",
            "这 {time} 的 {commands} 条命令中，没有锁被获取并释放。"
        )];
    };

    let key = &first.key;
    let mut rate = number(first.rate);
    if first.doubt == Some(Doubt::Retries) {
        rate = format!("{}–{rate}", number(first.acquisitions as f64 / profile.seconds));
    }
    let mean = duration(hold.mean_ms * 1e3);
    let busy = whole_percent(first.hottest_key_busy.unwrap_or(0.0));
    let lead = if first.waited + first.gave_up > 0 {
        tr!(lang, "`{key}` is the most contended lock.", "`{key}` 是竞争最激烈的锁。")
    } else {
        tr!(
            lang,
            "Redis denied no request for a lock; `{key}` is the busiest.",
            "Redis 没有拒绝任何加锁请求；最繁忙的锁是 `{key}`。"
        )
    };
    let figures = tr!(
        lang,
        "It has {rate} requests/s with a mean hold of {mean}, and its hottest key was held {busy} of \
         the time.",
        "它每秒有 {rate} 个请求，平均持锁 {mean}，最热的键有 {busy} 的时间被占用。"
    );

    let late = profile.families.iter().filter_map(|family| outlasted(family, lang));
    [lead + lang.space() + &figures].into_iter().chain(late.take(NAMED_MAX)).collect()
}

fn outlasted(family: &LockFamily, lang: Lang) -> Option<String> {
    let LockFamily { key, outlasted_lease: count, .. } = family;
    let holds = family.hold?.count;
    (*count > 0).then(|| {
        tr!(
            lang,
            "{count} of {holds} holds of `{key}` outlasted their lease, so another client could \
             acquire the lock meanwhile.",
            "`{key}` 的 {holds} 次持锁中有 {count} 次超过了租约，其间其他客户端可以获得该锁。"
        )
    })
}

pub(super) fn notes(profile: &Profile, lang: Lang) -> Vec<String> {
    let shown = || profile.families.iter().take(FAMILIES_MAX);
    let mut notes: Vec<_> = shown().flat_map(|family| of_family(family, lang)).flatten().collect();

    let locks = || shown().filter(|family| family.hold.is_some());
    let earlier: u64 = locks().map(|family| family.began_earlier).sum();
    let unfinished: u64 = locks().map(|family| family.unfinished).sum();
    let Profile { commands, unreadable_lines: lines, read_write_lock_scripts: scripts, .. } =
        *profile;
    let hidden = profile.families.len().saturating_sub(FAMILIES_MAX);
    let time = duration(profile.seconds * 1e6);

    if scripts > 0 {
        notes.push(tr!(
            lang,
            "Read-write locks are not followed; their scripts in the capture: {scripts}.",
            "不跟踪读写锁；命令记录中它们的脚本有 {scripts} 个。"
        ));
    }
    if hidden > 0 {
        notes.push(tr!(
            lang,
            "Further families, which `--format json` lists: {hidden}.",
            "另有 {hidden} 类锁，可用 `--format json` 列出。"
        ));
    }
    notes.push(tr!(
        lang,
        "The capture has {commands} commands in {time}. Holds that began before it: {earlier}; \
         requests unfinished at its end: {unfinished}; cut or unreadable lines: {lines}.",
        "命令记录在 {time} 内有 {commands} 条命令。记录前已开始的持锁：{earlier}；\
         结束时未完成的请求：{unfinished}；被截断或无法读取的行：{lines}。"
    ));
    notes
}

fn of_family(family: &LockFamily, lang: Lang) -> [Option<String>; 2] {
    let LockFamily { key, expired_unreleased: expired, .. } = family;
    if family.hold.is_none() {
        let note = tr!(
            lang,
            "No key of `{key}` was set and then released, so it has no hold. It may be a marker, whose \
             name is not shown in full.",
            "`{key}` 没有任何键在设置后被释放，因此没有持锁时间。它可能只是一个标记，所以不显示完整名称。"
        );
        return [Some(note), None];
    }

    let expired = (*expired > 0).then(|| {
        tr!(
            lang,
            "Leases of `{key}` that ended without a release: {expired}. Those holds are unknown.",
            "`{key}` 有 {expired} 个租约到期而未见释放，这些持锁时间未知。"
        )
    });
    [expired, family.doubt.map(|it| doubt(it, family, lang))]
}

fn doubt(doubt: Doubt, family: &LockFamily, lang: Lang) -> String {
    let LockFamily { key, acquisitions, gave_up: denied, .. } = family;
    match doubt {
        Doubt::LocalQueue => tr!(
            lang,
            "Spring queues the threads of a JVM before they ask Redis, so the capture lacks those \
             waits for `{key}`, and the threads that gave up there.",
            "Spring 先让同一 JVM 的线程排队，再访问 Redis，因此命令记录中没有 `{key}` 的这部分等待，\
             也没有在那里放弃的线程。"
        ),
        Doubt::Retries => tr!(
            lang,
            "Retries for `{key}` cannot be told from new requests: {acquisitions} tries got the \
             lock, and {denied} were denied. The table counts each of those as a request.",
            "`{key}` 的重试和新请求无法区分：{acquisitions} 次尝试加锁成功，{denied} 次被拒绝。\
             表中把每一次都算作一个请求。"
        ),
    }
}
