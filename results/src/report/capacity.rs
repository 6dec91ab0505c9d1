//! Describes the results of a capacity search, which looks for the highest request rate that meets
//! the SLO.

pub(crate) mod answer;
mod holds;
mod sizing;

use crate::capacity::Settings;
use crate::capacity::searched::Searched;
use crate::evidence::events::missing_work;
use crate::http::hold::TracedHold;
use crate::report::capacity::answer::lock_name;
use crate::report::capacity::holds::Holds;
use crate::report::causes;
use crate::report::group::Group;
use crate::report::value::Value;
use crate::run::capacity::{Bottleneck, Capacity, ProbeResult, Scalability, Stage};
use crate::run::wording::{duration, load, number, percentage};
use crate::run::{CellResult, RunResult};
use crate::text::lang::{Lang, tr};
pub(super) use sizing::bottleneck;

pub(super) fn conclusion(
    run: &RunResult,
    groups: &[Group<'_>],
    settings: &Settings,
    lang: Lang,
) -> Vec<String> {
    let percentile = &settings.percentile;
    let slo = duration(settings.slo_us);
    let mut lines = vec![tr!(
        lang,
        "Capacity with {percentile} of all offered operations within {slo}:",
        "全部请求的 {percentile} 不超过 {slo} 时的容量："
    )];

    let mut holds = Holds::default();
    for (group, cell) in
        groups.iter().flat_map(|group| group.cells.iter().map(move |cell| (group, cell)))
    {
        let strategy = cell.head.strategy_label();
        let name = if groups.len() > 1 { group.name(cell) } else { strategy.to_owned() };
        let Some(found) = run.capacity.iter().find(|it| it.cell == cell.head.id) else {
            if cell.head.applicable {
                lines.push([name, cell.unfinished_search(lang)].join(lang.colon()));
            }
            continue;
        };
        if found.is_refuted(settings.rank()) {
            let rate = number(found.rate);
            lines.push(tr!(
                lang,
                "{name}: unknown, because the probes at {rate}/s together missed the SLO; \
                 resume the search.",
                "{name}：无法判定，因为 {rate}/s 的各次探测合计未达到 SLO；请继续该搜索。"
            ));
            continue;
        }

        let traffic = Searched::of_cell(&cell.head).traffic;
        let mut answer = answer::sentences(found, traffic.as_ref(), lang).into_iter();
        lines.extend(answer.next().map(|first| [name, first].join(lang.colon())));
        lines.extend(untested(found, cell, lang));
        lines.extend(answer);
        lines.extend(details(found, group, cell, settings, lang));
        holds.add(found, &cell.head, settings, lang);
    }

    lines.extend(holds.sentences(lang, settings.pause_us));
    lines
}

/// Warns if the probes that confirmed the capacity of `cell` had no work under the lock.
fn untested(found: &Capacity, cell: &CellResult, lang: Lang) -> Option<String> {
    let why = lang.show(&missing_work(cell)?);
    (found.rate > 0.0)
        .then(|| tr!(lang, "That rate may be too high: {why}.", "该速率可能偏高：{why}。"))
}

/// The lines that follow the capacity of `cell`: its cause, its traced hold, the advice for the target rate,
/// and the scalability fit, as far as the search has them.
fn details(
    found: &Capacity,
    group: &Group<'_>,
    cell: &CellResult,
    settings: &Settings,
    lang: Lang,
) -> Vec<String> {
    let mut lines = Vec::from_iter(found.time_account.as_ref().map(|it| causes::explain(it, lang)));
    if found.limited_by == Bottleneck::OrderQueue {
        lines.push(tr!(
            lang,
            "At that rate, orders were still being stored long after their replies. Add consumers, \
             or make them faster.",
            "在该速率下，响应返回很久之后订单仍在落库。请增加消费者，或加快其处理。"
        ));
    }
    if let Some(hold) = &found.hold {
        lines.extend(traced(hold, cell.head.has_hot_item(), lang));
    }
    if let Some((sizing, shape)) = found.target.as_ref().zip(settings.cells.get(&found.cell)) {
        lines.extend(sizing::advice(sizing, shape, lang));
    }
    if let Some(fit) = &found.scalability {
        let strategy = cell.head.strategy_label();
        let family = &group.family;
        let head = tr!(lang, "{strategy} ({family}): ", "{strategy}（{family}）：");
        lines.push(head + &scalability(fit, lang));
    }
    lines
}

/// What an application does under its lock, and the rate that this allows.
fn traced(hold: &TracedHold, has_hot_item: bool, lang: Lang) -> Vec<String> {
    let lock = lock_name(hold, lang);
    let time = duration(hold.hold_us as f64);
    let rate = number(1e6 / hold.hold_us.max(1) as f64);
    let scope = if hold.is_per_item() {
        lang.pick("one item", "单个商品")
    } else {
        lang.pick("all items together", "所有商品合计")
    };

    let mut lines = vec![tr!(
        lang,
        "A request that runs alone holds {lock} for {time}, which allows about {rate} sales/s for {scope}. The time from each command to the next:",
        "单独执行的请求持有{lock} {time}，因此{scope}每秒最多约售出 {rate} 件。每条命令到下一条的耗时："
    )];
    lines.extend(
        hold.commands
            .iter()
            .map(|command| format!("{}: {}", duration(command.duration_us as f64), command.text)),
    );
    if hold.is_per_item() && !has_hot_item {
        lines.push(lang.pick("This load was spread over many items, and includes sold-out replies. For one best-seller, set `hot-item: true` in http-sale.", "本次负载分散在多个商品上，且包含售罄的响应。如需测量单个爆款商品，请在 http-sale 中设置 `hot-item: true`。").to_owned());
    }
    lines
}

fn scalability(fit: &Scalability, lang: Lang) -> String {
    match fit {
        Scalability::Refused(why) => {
            let why = lang.show(why);
            tr!(lang, "no scalability fit: {why}.", "未拟合扩展性模型：{why}。")
        }
        Scalability::Fitted { lambda, sigma, kappa, peak_workers } => {
            let [lambda, sigma, kappa] =
                [(lambda, 0), (sigma, 3), (kappa, 5)].map(|([it, low, high], digits)| {
                    format!("{it:.digits$} [{low:.digits$}, {high:.digits$}]")
                });
            let peak = peak_workers
                .map(|it| {
                    tr!(
                        lang,
                        "; the model peaks at {it:.0} workers",
                        "；模型峰值在 {it:.0} 个 worker"
                    )
                })
                .unwrap_or_default();
            tr!(
                lang,
                "Universal Scalability Law with 95% intervals: {lambda} per second and worker, contention {sigma}, coherency {kappa}{peak}.",
                "通用扩展定律（95% 置信区间）：单 worker 每秒 {lambda}，争用系数 {sigma}，一致性系数 {kappa}{peak}。"
            )
        }
    }
}

/// One line about a probe, that is, one trial of the search.
pub(super) fn probe(probe: &ProbeResult, lang: Lang) -> String {
    let trial = probe.trial;
    let keys = probe.spec.keys;
    let workers = probe.spec.workers;
    let stage = match probe.spec.stage {
        Stage::Search => lang.pick("search", "搜索").to_owned(),
        Stage::Calibration => lang.pick("calibration", "校准").to_owned(),
        Stage::Confirm => lang.pick("confirm", "确认").to_owned(),
        Stage::Target => {
            tr!(lang, "keys {keys}, workers {workers}", "{keys} 个键，{workers} 个 worker")
        }
        Stage::ShorterHold => {
            tr!(lang, "shorter hold, workers {workers}", "缩短持锁时间，{workers} 个 worker")
        }
        Stage::ClosedLoop => {
            let rate = number(probe.served_per_second);
            return tr!(
                lang,
                "trial {trial} (closed loop): {rate}/s",
                "第 {trial} 轮（闭环）：{rate}/s"
            );
        }
    };

    let outcome = match probe {
        ProbeResult { passed: true, .. } => lang.pick("passed", "通过"),
        ProbeResult { violated: true, .. } => lang.pick("violated", "违规"),
        ProbeResult { backlog_grew: true, .. } => lang.pick("growing backlog", "积压增长"),
        _ => lang.pick("missed the SLO", "未达 SLO"),
    };
    let load = load(probe.spec.rate, probe.scale);
    let share = percentage(probe.attainment);
    let offered = probe.offered;
    let latency = probe.latency_us.map_or(Value::Censored, Value::Micros).show(lang);
    tr!(
        lang,
        "trial {trial} ({stage}): {load}, {latency}, {share} of {offered} in time, {outcome}",
        "第 {trial} 轮（{stage}）：{load}，{latency}，{offered} 个请求中 {share} 达标，{outcome}"
    )
}
