//! The words for what grew, which the conclusion and the notes of a cell share.

use history::instruments::samples::{Owner, Quantity};
use itertools::Itertools;
use results::metrics::over_time::growth::{Doubt, Grown, GrowthGate, LatencyRise, Seen};
use results::run::CellResult;
use results::run::wording::{duration, number};
use text::lang::{Lang, tr};
use text::size;

/// The notes of `cell`: everything that grew, and what cannot be concluded of a JVM or of an
/// external server.
pub(super) fn notes(cell: &CellResult, lang: Lang) -> Vec<String> {
    let Some(growth) = cell.over_time.as_deref().map(|it| &it.growth) else { return Vec::new() };
    let grown = growth.resources.iter().map(|grown| {
        let parts = [clause(grown, cell, lang)].into_iter().chain(caveats(grown, cell, lang));
        parts.collect_vec().join(lang.pick("; ", "；"))
    });

    let doubts = GrowthGate::ALL.into_iter().filter_map(|gate| growth.bounds(gate).doubt);
    let unsaid = doubts.dedup().filter(|doubt| {
        matches!(doubt, Doubt::External | Doubt::HeapUnread | Doubt::FewCollections)
            && growth.resources.iter().all(|grown| grown.doubt != Some(*doubt))
    });
    let unknown = unsaid.map(|doubt| {
        let why = lang.show(&doubt.text());
        tr!(lang, "growth is unknown: {why}", "无法判定是否增长：{why}")
    });
    latency(cell, lang).into_iter().chain(grown).chain(unknown).collect()
}

/// A clause on the latency of `cell`, if that rose under steady load.
pub(super) fn latency(cell: &CellResult, lang: Lang) -> Option<String> {
    let LatencyRise { from_us, to_us } = cell.over_time.as_deref()?.growth.latency?;
    let [from, to] = [from_us, to_us].map(|micros| duration(micros as f64));
    cell.head.has_steady_load().then(|| {
        tr!(
            lang,
            "the median latency rose from {from} to {to} under steady load",
            "稳定负载下，延迟中位数从 {from} 升到 {to}"
        )
    })
}

/// Says what grew, from what to what, and how fast.
pub(super) fn clause(grown: &Grown, cell: &CellResult, lang: Lang) -> String {
    let is_size = grown.quantity == Quantity::Memory;
    let show = |value: u64| if is_size { size::show(value as f64) } else { value.to_string() };
    let [from, to] = [grown.from, grown.to].map(show);
    let what = subject(grown, lang);

    let amount = if is_size { size::show(grown.per_thousand) } else { number(grown.per_thousand) };
    let mut rate = if cell.head.is_application() {
        tr!(lang, "{amount} per 1,000 requests", "每 1,000 个请求 {amount}")
    } else {
        tr!(lang, "{amount} per 1,000 acquisitions", "每 1,000 次加锁 {amount}")
    };
    let [seen, of] = [grown.trials, cell.trials];
    if seen < of {
        rate = tr!(lang, "{rate}, in {seen} of {of} trials", "{rate}，{of} 轮中有 {seen} 轮");
    }

    match (grown.seen, grown.remained.map(show)) {
        (Seen::Afterwards, _) => tr!(
            lang,
            "{what} numbered {from} before the clients connected and {to} after they had closed ({rate})",
            "{what}在客户端连接前为 {from}，关闭后为 {to}（{rate}）"
        ),
        (_, Some(remained)) => tr!(
            lang,
            "{what} grew from {from} to {to} ({rate}), and {remained} more than before the load remained after the clients had closed",
            "{what}从 {from} 增长到 {to}（{rate}），客户端关闭后仍比施压前多 {remained}"
        ),
        (_, None) => {
            tr!(
                lang,
                "{what} grew from {from} to {to} ({rate})",
                "{what}从 {from} 增长到 {to}（{rate}）"
            )
        }
    }
}

fn subject(grown: &Grown, lang: Lang) -> String {
    let what = if grown.seen == Seen::InHeap {
        lang.pick("surviving heap", "存活堆内存")
    } else {
        noun(grown.quantity, lang)
    };

    let name = &grown.name;
    match grown.owner {
        Owner::Driver => tr!(lang, "the driver's {what}", "驱动的{what}"),
        Owner::Application => tr!(lang, "the application's {what}", "应用的{what}"),
        Owner::Server | Owner::Host => tr!(lang, "the {what} of {name}", "{name} 的{what}"),
    }
}

/// The name of `quantity`.
pub(super) const fn noun(quantity: Quantity, lang: Lang) -> &'static str {
    match quantity {
        Quantity::Memory => lang.pick("memory", "内存"),
        Quantity::Threads => lang.pick("threads", "线程数"),
        Quantity::Descriptors => lang.pick("descriptors", "文件描述符数"),
        Quantity::Connections => lang.pick("connections", "连接数"),
        Quantity::Keys => lang.pick("keys", "键数"),
        Quantity::Subscriptions => lang.pick("subscriptions", "订阅数"),
        Quantity::Znodes => lang.pick("znodes", "znode 数"),
        Quantity::Watches => lang.pick("watches", "watch 数"),
        Quantity::CpuTime | Quantity::CpuPercent => "CPU",
    }
}

/// Clauses on why `grown` may be no leak, or a bounded one.
pub(super) fn caveats(grown: &Grown, cell: &CellResult, lang: Lang) -> Vec<String> {
    if let Some(doubt) = grown.doubt {
        return vec![lang.show(&doubt.text())];
    }

    let mut caveats = Vec::new();
    if let Some(keys) = grown.new_keys {
        caveats.push(tr!(
            lang,
            "{keys} keys were locked for the first time meanwhile, so the growth may end once every key was used",
            "其间有 {keys} 个键首次加锁，因此所有键都用过之后增长可能停止"
        ));
    }
    if grown.quantity == Quantity::Keys && cell.head.is_application() {
        caveats.push(tr!(
            lang,
            "the keys include any data that the application stores",
            "键数包含应用自己存储的数据"
        ));
    }
    caveats
}
