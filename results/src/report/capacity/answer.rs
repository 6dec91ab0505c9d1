//! States the capacity of one cell, as a rate or as a multiple of its traffic, and what limited it.

use crate::arrivals::traffic::Traffic;
use crate::arrivals::visits::VISITS_MAX;
use crate::http::hold::TracedHold;
use crate::report::capacity::sizing::bottleneck;
use crate::run::capacity::{Bottleneck, Capacity};
use crate::run::wording::{duration, multiple, number};
use crate::text::lang::{Lang, tr};

/// A search with this share of the most arrivals that a trial can have was limited by that number.
const NEARLY_ALL: f64 = 0.99;

/// The answer, and the sentences that belong to it. `traffic` is the replay or the crowd as the
/// scenario states it.
pub(crate) fn sentences(found: &Capacity, traffic: Option<&Traffic>, lang: Lang) -> Vec<String> {
    let Some(traffic) = traffic else { return vec![steady(found, lang)] };
    [listed(found, traffic, lang)].into_iter().chain(survival(found, traffic, lang)).collect()
}

fn steady(found: &Capacity, lang: Lang) -> String {
    let rate = number(found.rate);
    let high = number(found.high.unwrap_or_default());
    if found.rate <= 0.0 {
        return if found.limited_by == Bottleneck::Violation {
            tr!(lang, "violations at every rate, down to {high}/s.", "低至 {high}/s 仍有违规。")
        } else {
            tr!(
                lang,
                "no rate meets the SLO, down to {high}/s.",
                "没有任何速率满足 SLO（最低测到 {high}/s）。"
            )
        };
    }
    if found.limited_by == Bottleneck::Slo {
        return tr!(
            lang,
            "{rate}/s; {high}/s was not sustained, and no bottleneck was measured.",
            "{rate}/s；{high}/s 无法维持，未测到瓶颈。"
        );
    }

    let limit = limit(found, lang);
    let evidence = match found.utilisation.map(|it| (it * 100.0).round()) {
        Some(busy) => tr!(lang, " ({busy}% busy at {high}/s)", "（{high}/s 时利用率 {busy}%）"),
        None if found.limited_by == Bottleneck::Generator => {
            tr!(lang, " (late starts at {high}/s)", "（{high}/s 时请求发起滞后）")
        }
        None if found.high.is_some() => tr!(lang, " (at {high}/s)", "（{high}/s 时）"),
        None => String::new(),
    };
    let bound = if found.at_least { lang.pick("at least ", "至少 ") } else { "" };
    tr!(
        lang,
        "{bound}{rate}/s, limited by {limit}{evidence}.",
        "{bound}{rate}/s，瓶颈是{limit}{evidence}。"
    )
}

fn listed(found: &Capacity, traffic: &Traffic, lang: Lang) -> String {
    let high = found.high.map(|rate| multiple(traffic.scale_at(rate)));
    let subject = subject(traffic, lang);
    if found.rate <= 0.0 {
        let high = high.unwrap_or_default();
        return if found.limited_by == Bottleneck::Violation {
            tr!(
                lang,
                "has violations even at {high} times {subject}.",
                "即使只有{subject}的 {high} 倍，仍有违规。"
            )
        } else {
            tr!(
                lang,
                "misses the SLO even at {high} times {subject}.",
                "即使只有{subject}的 {high} 倍，仍未达到 SLO。"
            )
        };
    }

    let takes = takes(found, traffic, lang);
    let Some(high) = high else {
        let is_full = traffic.at_rate(found.rate).arrivals() >= NEARLY_ALL * VISITS_MAX as f64;
        let most = lang.pick("the most arrivals that a trial can have", "单轮请求数的上限");
        let limit = if is_full { most.to_owned() } else { limit(found, lang) };
        return tr!(lang, "{takes}, limited by {limit}.", "{takes}，瓶颈是{limit}。");
    };
    if found.limited_by == Bottleneck::Slo {
        return tr!(
            lang,
            "{takes}; {high}x missed the SLO, and no bottleneck was measured.",
            "{takes}；{high}x 未达到 SLO，未测到瓶颈。"
        );
    }

    // A mean over the window would understate how busy the bottleneck is at the peak.
    let limit = limit(found, lang);
    tr!(lang, "{takes}, limited by {limit} (at {high}x).", "{takes}，瓶颈是{limit}（{high}x 时）。")
}

const fn subject(traffic: &Traffic, lang: Lang) -> &'static str {
    match traffic {
        Traffic::Replay(_) => lang.pick("this traffic", "该流量"),
        Traffic::Crowd(_) => lang.pick("this crowd", "这批用户"),
    }
}

/// How much of `traffic` the cell takes, and what load that is.
fn takes(found: &Capacity, traffic: &Traffic, lang: Lang) -> String {
    let load = match traffic.at_rate(found.rate) {
        Traffic::Crowd(crowd) if crowd.within_ms == 0 => {
            let users = crowd.users;
            tr!(lang, "{users} users at once", "{users} 个用户同时到达")
        }
        Traffic::Crowd(crowd) => {
            let users = crowd.users;
            let time = duration(crowd.within_ms as f64 * 1e3);
            tr!(lang, "{users} users within {time}", "{time} 内 {users} 个用户")
        }
        replay @ Traffic::Replay(_) => {
            let mean = number(found.rate);
            let peak = replay.peak_rate();
            tr!(lang, "mean {mean}/s, peak {peak}/s", "平均 {mean}/s，峰值 {peak}/s")
        }
    };

    let scale = traffic.scale_at(found.rate);
    let subject = subject(traffic, lang);
    let verb = match (found.at_least, scale < 1.0) {
        (true, _) => lang.pick("takes at least", "至少可承受"),
        (false, true) => lang.pick("takes only", "只能承受"),
        (false, false) => lang.pick("takes", "可承受"),
    };
    if scale < 1.0 {
        let percent = multiple(scale * 100.0);
        tr!(
            lang,
            "{verb} {percent}% of {subject} ({load})",
            "{verb}{subject}的 {percent}%（{load}）"
        )
    } else {
        let scale = multiple(scale);
        tr!(
            lang,
            "{verb} {scale} times {subject} ({load})",
            "{verb}{subject}的 {scale} 倍（{load}）"
        )
    }
}

/// Whether the cell survives the `scale` of its scenario; `None` if that has none.
fn survival(found: &Capacity, traffic: &Traffic, lang: Lang) -> Option<String> {
    let Traffic::Replay(replay) = traffic else { return None };
    let stated = replay.scale;
    if stated.total_cmp(&1.0).is_eq() {
        return None;
    }

    let has_failed = found.high.is_some_and(|high| traffic.scale_at(high) <= stated);
    let verdict = if traffic.scale_at(found.rate) >= stated {
        tr!(
            lang,
            "It survives the scenario's `scale: {stated}x`.",
            "能承受场景中的 `scale: {stated}x`。"
        )
    } else if found.at_least {
        tr!(
            lang,
            "Whether it survives the scenario's `scale: {stated}x` is unknown, because the test set-up \
             was the limit.",
            "无法判定能否承受场景中的 `scale: {stated}x`，因为瓶颈在测试环境。"
        )
    } else if has_failed {
        tr!(
            lang,
            "It does not survive the scenario's `scale: {stated}x`.",
            "无法承受场景中的 `scale: {stated}x`。"
        )
    } else {
        tr!(
            lang,
            "The scenario's `scale: {stated}x` is too close to the limit to be confirmed.",
            "场景中的 `scale: {stated}x` 过于接近极限，无法确认。"
        )
    };
    Some(verdict + lang.pick(" Multiples are those of the log itself.", "倍数均相对于日志本身。"))
}

/// The name of the bottleneck.
fn limit(found: &Capacity, lang: Lang) -> String {
    match &found.hold {
        Some(hold) if found.limited_by == Bottleneck::HotKey => lock_name(hold, lang),
        _ => bottleneck(found.limited_by, lang).to_owned(),
    }
}

pub(super) fn lock_name(hold: &TracedHold, lang: Lang) -> String {
    match &hold.key {
        Some(key) => tr!(lang, "the lock `{key}`", "锁 `{key}`"),
        None => lang.pick("a lock in the database", "数据库中的锁").to_owned(),
    }
}
