//! The answer of a profile, and what stays unknown.

use history::arrivals::profile::{Doubt, LockFamily, NestedBy, Nesting, Profile};
use results::run::wording::{duration, number, whole_percent};
use text::lang::{Lang, tr};

use crate::profile::table::FAMILIES_MAX;

/// The most families that the answer names for their leases.
const NAMED_MAX: usize = 3;

pub(super) fn answer(profile: &Profile, lang: Lang) -> Vec<String> {
    let unexplained = profile.families.iter().filter(|it| it.doubt == Some(Doubt::Unexplained));
    let unknown: Vec<_> = unexplained.filter_map(|it| doubt(it, lang)).take(NAMED_MAX).collect();
    let Some((first, hold)) = profile.families.first().and_then(|it| Some((it, it.hold?))) else {
        return if unknown.is_empty() { vec![no_lock(profile, lang)] } else { unknown };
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
    let first = [lead + lang.space() + &figures].into_iter().chain(doubt(first, lang));
    first
        .chain(profile.nestings.iter().take(NAMED_MAX).map(|it| nesting(it, lang)))
        .chain(unknown)
        .chain(without_commands(profile, lang))
        .chain(late.take(NAMED_MAX))
        .collect()
}

fn nesting(Nesting { outer, inner, requests, per_hold, by }: &Nesting, lang: Lang) -> String {
    let each = number(*per_hold);
    match by {
        NestedBy::Owner => tr!(
            lang,
            "`{inner}` was asked for {requests} times by a holder of `{outer}`, or {each} times in each hold.",
            "`{outer}` 的持有者请求了 {requests} 次 `{inner}`，平均每次持锁 {each} 次。"
        ),
        NestedBy::Call => tr!(
            lang,
            "{requests} times, one call took both a lock of `{outer}` and one of `{inner}`. Each lock counts as a request.",
            "有 {requests} 次，一次调用同时取得了 `{outer}` 的一把锁和 `{inner}` 的一把锁。每把锁各算一个请求。"
        ),
        NestedBy::Trace => tr!(
            lang,
            "About {requests} requests for `{inner}` seem to be inside a hold of `{outer}`, but their owners do not tell who holds what.",
            "约有 {requests} 个对 `{inner}` 的请求似乎发生在 `{outer}` 的持锁期间，但持有者标识无法说明谁持有哪把锁。"
        ),
    }
}

fn no_lock(profile: &Profile, lang: Lang) -> String {
    let Profile { commands, .. } = profile;
    let time = duration(profile.seconds * 1e6);
    without_commands(profile, lang).unwrap_or_else(|| {
        tr!(
            lang,
            "No lock of a known kind was found among the {commands} commands of these {time}. lockbench \
             knows keys that are created only if absent, by `NX` or a script, and later deleted. It does \
             not know locks made of a counter, a list or a subscription.",
            "这 {time} 的 {commands} 条命令中，没有找到已知类型的锁。lockbench 能识别的是仅在不存在时\
             （通过 `NX` 或脚本）创建、随后被删除的键，不能识别用计数器、列表或订阅实现的锁。"
        )
    })
}

fn without_commands(profile: &Profile, lang: Lang) -> Option<String> {
    let count = profile.scripts_without_commands;
    (count > 0).then(|| {
        tr!(
            lang,
            "The capture has {count} scripts but none of their commands, so their locks are unknown. \
             Keep the lines with `lua` when you filter it.",
            "命令记录中有 {count} 个脚本，却没有它们执行的命令，因此无法得知其中的锁。\
             过滤记录时请保留含有 `lua` 的行。"
        )
    })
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
    let explained = || shown().filter(|it| it.doubt != Some(Doubt::Unexplained));
    let mut notes: Vec<_> = explained().filter_map(|family| unreleased(family, lang)).collect();
    let nestings = profile.nestings.iter().take(FAMILIES_MAX).skip(NAMED_MAX);
    notes.extend(nestings.map(|it| nesting(it, lang)));
    notes.extend(explained().skip(1).filter_map(|family| doubt(family, lang)));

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

fn unreleased(family: &LockFamily, lang: Lang) -> Option<String> {
    let LockFamily { key, expired_unreleased: expired, .. } = family;
    if family.hold.is_none() {
        let note = tr!(
            lang,
            "No key of `{key}` was set and then released, so it has no hold. It may be a marker, whose \
             name is not shown in full.",
            "`{key}` 没有任何键在设置后被释放，因此没有持锁时间。它可能只是一个标记，所以不显示完整名称。"
        );
        return Some(note);
    }

    (*expired > 0).then(|| {
        tr!(
            lang,
            "Leases of `{key}` that ended without a release: {expired}. Those holds are unknown.",
            "`{key}` 有 {expired} 个租约到期而未见释放，这些持锁时间未知。"
        )
    })
}

fn doubt(family: &LockFamily, lang: Lang) -> Option<String> {
    let key = &family.key;
    let misreading = family.misreading()?;
    let why = lang.show(&misreading.message());
    Some(match misreading.doubt {
        Doubt::Unexplained => {
            tr!(
                lang,
                "The figures of `{key}` are unknown: {why}.",
                "`{key}` 的各项数值未知：{why}。"
            )
        }
        Doubt::LocalQueue
        | Doubt::Retries
        | Doubt::Mismatch
        | Doubt::Nesting
        | Doubt::AllOrNone => {
            tr!(
                lang,
                "The capacity of `{key}` would be unknown: {why}.",
                "`{key}` 的容量将无法判定：{why}。"
            )
        }
    })
}
