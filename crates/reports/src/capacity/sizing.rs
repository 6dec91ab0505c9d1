//! Advice on how to reach a target rate, as sentences and as settings to paste into the scenario.

use history::terms::segments::Segments;
use itertools::Itertools as _;
use results::capacity::sizing::work_option;
use results::run::capacity::{Bottleneck, ShorterHold, Sizing};
use results::run::scenario::search::Shape;
use results::run::wording::{duration, load, number, percentage, whole_percent};
use serde_json::Value;
use text::lang::{Lang, tr};

use crate::capacity::splits;

/// The longest `segments` setting that is printed, in bytes. That setting splits the stock of a
/// flash sale item over several locks. A longer setting would be truncated, so the report refers to
/// `run.json` instead.
const SETTING_MAX: usize = 200;

/// Says what the target rate of `sizing` needs, or why it was not reached.
pub(super) fn advice(sizing: &Sizing, shape: &Shape, lang: Lang) -> Vec<String> {
    let mut lines = remedy(sizing, shape, lang);
    lines.extend(sizing.key_demand.map(whole_percent).map(|share| {
        let target = load(sizing.rate, sizing.scale);
        tr!(
            lang,
            "At {target}, the hottest key would have to work for {share} of the time.",
            "在 {target} 下，热点键需要 {share} 的时间用于业务处理。"
        )
    }));
    lines
}

fn remedy(sizing: &Sizing, shape: &Shape, lang: Lang) -> Vec<String> {
    let target = load(sizing.rate, sizing.scale);
    let workers = sizing.workers;
    let each = sizing.workers / shape.instances.max(1);
    let clients = format!("`clients: {{ instances: {}, workers: {each} }}`", shape.instances);
    let other_clients = (workers != shape.workers).then_some(clients.as_str());

    let needed_hold = sizing.needed_hold_us.map(duration).map(|needed| {
        tr!(
            lang,
            "For {target}, the application must hold its lock for at most {needed}, or split it \
             (extrapolated, not verified).",
            "要达到 {target}，应用的持锁时间不能超过 {needed}，或者需要拆分该锁（外推，未经验证）。"
        )
    });
    let failure = not_reached(sizing, shape, lang);
    if failure.is_some() || needed_hold.is_some() {
        return failure.into_iter().chain(needed_hold).collect();
    }
    if let Some(hold) = &sizing.shorter_hold {
        return out_of_reach(sizing, hold, other_clients, lang);
    }

    let status = status(sizing, sizing.verified, lang);
    if !sizing.splits.is_empty() {
        return splits::advice(sizing, &status, &also_set(other_clients, lang), lang);
    }
    let Some(segments) = &sizing.segments else {
        return vec![if shape.skew.is_some() && sizing.keys != Some(shape.keys) {
            tr!(
                lang,
                "An earlier version sized {target} by changing the number of keys, and so the demand; a new search sizes it again.",
                "旧版本通过改变键的数量来估算 {target}，这改变了业务需求；请重新搜索以再次估算。"
            )
        } else if sizing.verified && sizing.attempts == 0 && workers == shape.workers {
            return Vec::new();
        } else {
            tr!(
                lang,
                "For {target}, use {workers} workers: {clients} ({status}).",
                "{target} 需要 {workers} 个 worker：{clients}（{status}）。"
            ) + &headroom(sizing, lang)
        }];
    };
    split_advice(sizing, segments, other_clients, lang)
}

/// A sentence that follows advice on workers, and says how many of them are headroom.
fn headroom(sizing: &Sizing, lang: Lang) -> String {
    let Some(busy) = sizing.busy_workers.map(number) else { return String::new() };
    tr!(
        lang,
        " On average, {busy} workers are busy; the rest is headroom for bursts.",
        "平均有 {busy} 个 worker 繁忙，其余是应对突发的余量。"
    )
}

/// The end of a sentence that also sets `clients`; empty if the workers stay as they are.
fn also_set(clients: Option<&str>, lang: Lang) -> String {
    clients.map_or_else(String::new, |clients| tr!(lang, ", and {clients}", "，并设置 {clients}"))
}

/// The advice to split the stock into `segments`. `clients` is the setting for other workers.
fn split_advice(
    sizing: &Sizing,
    segments: &Segments,
    clients: Option<&str>,
    lang: Lang,
) -> Vec<String> {
    let target = load(sizing.rate, sizing.scale);
    let workers = sizing.workers;
    let status = status(sizing, sizing.verified, lang);
    let which = describe_split(segments, lang);
    let mut setting = format!("`segments: {segments}`");
    if setting.len() > SETTING_MAX {
        setting = tr!(lang, "`target.segments` of run.json", "run.json 的 `target.segments`");
    }

    let (workers, headroom) = match clients {
        Some(_) => (
            tr!(lang, ", and use {workers} workers", "，并使用 {workers} 个 worker"),
            headroom(sizing, lang),
        ),
        None => Default::default(),
    };
    let clients = also_set(clients, lang);
    let mut lines = vec![
        tr!(
            lang,
            "For {target}, split the stock of {which}{workers} ({status}).",
            "{target} 需要拆分库存：{which}{workers}（{status}）。"
        ),
        tr!(lang, "Set {setting} in seckill{clients}.", "请在 seckill 中设置 {setting}{clients}。")
            + &headroom,
    ];
    lines.extend(sizing.sold_out.map(percentage).map(|share| {
        tr!(
            lang,
            "Segments this small rejected {share} of the buyers as sold out, which lightened the \
             load; raise `stock` and search again.",
            "分段过小，{share} 的买家因售罄被拒绝，负载因此偏轻；请增大 `stock` 后重新搜索。"
        )
    }));
    lines
}

/// A sentence if the settings of `sizing` should not be recommended: they failed at the target
/// rate, equal the settings that failed below it, or do not address the bottleneck.
fn not_reached(sizing: &Sizing, shape: &Shape, lang: Lang) -> Option<String> {
    if sizing.verified {
        return None;
    }
    let limit = sizing.limited_by?;
    let target = load(sizing.rate, sizing.scale);
    let workers = sizing.workers;

    if sizing.attempts == 0 {
        // The test set-up only hides how far a configuration gets, so its advice is extrapolated.
        let is_sizable = limit.hides_capacity() || limit == Bottleneck::HotKey;
        let is_split = sizing.segments.is_some() || !sizing.splits.is_empty();
        let unchanged = !is_split && workers == shape.workers && !needs_hold(sizing);
        if limit == Bottleneck::Slo {
            return Some(tr!(
                lang,
                "{target} was not reached, and no remedy was tried, because none is known to fit.",
                "未能达到 {target}；由于没有已知适用的办法，未作尝试。"
            ));
        }

        let limit = bottleneck(limit, lang);
        return (unchanged || !is_sizable).then(|| {
            tr!(
                lang,
                "{target} was not reached, and more workers or segments would not remove its \
                 limit: {limit}.",
                "未能达到 {target}，增加 worker 或拆分库存都不能消除瓶颈：{limit}。"
            )
        });
    }

    // The advice on a shorter hold tells of its own failure.
    if needs_hold(sizing) {
        return None;
    }

    let status = status(sizing, false, lang);
    if !sizing.splits.is_empty() {
        let which = splits::describe(&sizing.splits, lang);
        return Some(tr!(
            lang,
            "{target} was not reached by splitting {which} ({status}).",
            "把 {which}，仍未能达到 {target}（{status}）。"
        ));
    }
    let Some(segments) = &sizing.segments else {
        return Some(tr!(
            lang,
            "{target} was not reached with {workers} workers ({status}).",
            "使用 {workers} 个 worker 未能达到 {target}（{status}）。"
        ));
    };
    let which = describe_split(segments, lang);
    Some(tr!(
        lang,
        "{target} was not reached by splitting the stock of {which}, \
         with {workers} workers ({status}).",
        "拆分库存（{which}）并使用 {workers} 个 worker，仍未能达到 {target}（{status}）。"
    ))
}

/// Whether `sizing` asks for a shorter hold, of a workload or of an application.
const fn needs_hold(sizing: &Sizing) -> bool {
    sizing.shorter_hold.is_some() || sizing.needed_hold_us.is_some()
}

fn describe_split(segments: &Segments, lang: Lang) -> String {
    match segments {
        Segments::Each(count) => {
            tr!(lang, "each item into {count} segments", "每个商品 {count} 段")
        }
        Segments::First(counts) => {
            let split = counts.iter().enumerate().filter(|(_, count)| **count > 1);
            let items: Vec<String> = split
                .map(|(item, count)| {
                    tr!(lang, "item {item} into {count} segments", "商品 {item} 分 {count} 段")
                })
                .collect();
            lang.list(&items.iter().map(String::as_str).collect::<Vec<_>>())
        }
    }
}

/// Says that the target rate needs a shorter hold, and whether any was short enough.
fn out_of_reach(
    sizing: &Sizing,
    hold: &ShorterHold,
    clients: Option<&str>,
    lang: Lang,
) -> Vec<String> {
    let target = load(sizing.rate, sizing.scale);
    let option = &hold.option;
    let now = duration(hold.current_hold_us);
    let needed = duration(hold.hold_us);
    let work = match &hold.distribution {
        Some(Value::Object(percentiles)) => {
            let pair =
                |(name, time): (&String, &Value)| Some(format!("{name}: {}", time.as_str()?));
            format!("{{ {} }}", percentiles.iter().filter_map(pair).join(", "))
        }
        _ => work_option(hold.work_us),
    };

    let status = status(sizing, hold.verified, lang);
    let remedy = if hold.work_us <= 0.0 && !hold.verified {
        tr!(
            lang,
            "No hold time is short enough: even `{option}: 0ms` leaves too little time for round trips ({status}).",
            "缩短持锁时间也无法达到：即使 `{option}: 0ms`，留给网络往返的时间也不够（{status}）。"
        )
    } else if let Some(share) = hold.share_of_logged.map(percentage) {
        tr!(
            lang,
            "A mean hold time of {needed} would reach {target}: cut the work that the log records to {share} (extrapolated, not verified).",
            "平均持锁时间缩短到 {needed} 即可达到 {target}：请把日志中记录的业务处理时间降到原来的 {share}（外推，未经验证）。"
        )
    } else if sizing.attempts > 0 && !hold.verified {
        tr!(
            lang,
            "No shorter hold time was confirmed, down to {needed} with `{option}: {work}` ({status}).",
            "持锁时间缩短到 {needed}（`{option}: {work}`）仍未通过验证（{status}）。"
        )
    } else {
        let clients = also_set(clients, lang);
        tr!(
            lang,
            "A hold time of {needed} would reach {target}: set `{option}: {work}` in the workload{clients} ({status}).",
            "持锁时间缩短到 {needed} 即可达到 {target}：请在工作负载中设置 `{option}: {work}`{clients}（{status}）。"
        )
    };

    let verdict = tr!(
        lang,
        "{target} is out of reach with a hold time of {now}: the hottest key cannot be split further.",
        "持锁时间为 {now} 时无法达到 {target}：热点键不能再拆分。"
    );
    let headroom =
        if hold.verified && clients.is_some() { headroom(sizing, lang) } else { String::new() };
    vec![remedy, verdict + &headroom]
}

fn status(sizing: &Sizing, verified: bool, lang: Lang) -> String {
    match sizing.limited_by.map(|it| bottleneck(it, lang)) {
        _ if verified => lang.pick("verified by a run", "已实测验证").to_owned(),
        None => lang.pick("extrapolated, not verified", "外推，未经验证").to_owned(),
        Some(limit) if sizing.attempts > 0 => {
            tr!(lang, "failed in a run, limited by {limit}", "实测未通过，受限于{limit}")
        }
        Some(limit) => tr!(
            lang,
            "extrapolated, not verified; limited here by {limit}",
            "外推，未经验证；本次受限于{limit}"
        ),
    }
}

pub(crate) const fn bottleneck(limit: Bottleneck, lang: Lang) -> &'static str {
    match limit {
        Bottleneck::HotKey => lang.pick("the hottest key", "热点键"),
        Bottleneck::ServerCpu => lang.pick("server CPU", "服务端 CPU"),
        Bottleneck::Fsync => lang.pick("fsync", "刷盘"),
        Bottleneck::Workers => lang.pick("too few workers", "并发 worker 不足"),
        Bottleneck::Connections => lang.pick("too few connections", "连接数不足"),
        Bottleneck::ResourceStore => lang.pick("the resource store", "资源存储"),
        Bottleneck::Generator => lang.pick("the load generator", "施压端"),
        Bottleneck::HostCpu => lang.pick("this host's CPUs", "本机 CPU"),
        Bottleneck::Ceiling => lang.pick("the declared ceiling", "声明的负载上限"),
        Bottleneck::Violation => lang.pick("a violation", "出现违规"),
        Bottleneck::OrderQueue => {
            lang.pick("queued orders that fall behind", "排队的订单来不及落库")
        }
        Bottleneck::RetryDelay => lang.pick("the retry delay", "重试间隔"),
        Bottleneck::Network => lang.pick("the network", "网络"),
        Bottleneck::LockServer => lang.pick("the lock server", "锁服务器"),
        Bottleneck::Client => lang.pick("the client library", "客户端库"),
        Bottleneck::Application => lang.pick("the application", "应用"),
        Bottleneck::LeftoverLock => lang.pick("leftover locks", "残留的锁"),
        Bottleneck::Deadlock => lang.pick("deadlocks", "死锁"),
        Bottleneck::Starvation => lang.pick("starvation", "饥饿"),
        Bottleneck::RowLocks => lang.pick("row locks", "行锁"),
        Bottleneck::OfferedLoad => lang.pick("the offered load", "施加的负载"),
        Bottleneck::Slo | Bottleneck::Unknown => {
            lang.pick("latency or errors with no measured cause", "延迟或错误（未测到原因）")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The advice for 300/s in a scenario with 8 workers, after `attempts` that did not verify it.
    fn unverified(workers: u32, segments: u32, attempts: u32, limit: Bottleneck) -> [String; 2] {
        let shape = Shape { keys: 1, instances: 2, workers: 8, ..Shape::default() };
        let sizing = Sizing {
            rate: 300.0,
            scale: None,
            predicted_keys: Some(segments),
            keys: Some(segments),
            workers,
            verified: false,
            limited_by: Some(limit),
            attempts,
            segments: (segments > 1).then_some(Segments::Each(segments)),
            sold_out: None,
            shorter_hold: None,
            busy_workers: None,
            needed_hold_us: None,
            key_demand: None,
            splits: Vec::new(),
            footprint: None,
        };
        [Lang::En, Lang::Zh].map(|lang| advice(&sizing, &shape, lang).join(" "))
    }

    #[test]
    fn workers_are_advised_only_if_they_change() {
        let [same, more] = [8, 32].map(|workers| unverified(workers, 4, 0, Bottleneck::HotKey));
        assert!(same.iter().all(|it| it.contains("`segments: 4`") && !it.contains("worker")));
        assert!(more.iter().all(|it| it.contains("`clients: { instances: 2, workers: 16 }`")));
    }

    #[test]
    fn settings_that_failed_or_cannot_help_are_not_recommended() {
        for [english, chinese] in [
            unverified(32, 1, 1, Bottleneck::HostCpu),
            unverified(32, 4, 5, Bottleneck::HotKey),
            unverified(8, 1, 0, Bottleneck::Generator),
            unverified(32, 4, 0, Bottleneck::Violation),
            unverified(32, 1, 0, Bottleneck::ServerCpu),
        ] {
            assert!(english.starts_with("300/s was not reached"), "{english}");
            assert!(chinese.contains("未能达到 300/s"), "{chinese}");
            assert!(!english.contains('`') && !chinese.contains('`'), "{english}");
        }
        let [untried, _] = unverified(32, 4, 0, Bottleneck::Ceiling);
        assert!(untried.contains("`segments: 4`") && untried.contains("extrapolated"), "{untried}");
    }
}
