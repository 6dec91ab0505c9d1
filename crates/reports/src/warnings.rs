//! Warnings and caveats about a run or its metrics.

use history::event::Outcome;
use history::verdict::{Verdict, unmarked};
use itertools::Itertools;
use results::comparison::hidden_waits::p99_hides_waits;
use results::comparison::pace::socket_share;
use results::gate::is_base_in;
use results::gate::weakness::weakness;
use results::metrics::saturation;
use results::run::metric::Metric;
use results::run::{CellResult, GateResult, RunResult};
use text::escape::shell;
use text::lang::{Lang, tr};
use text::order::Ordered;
use text::quantity::quantity;

use crate::gates::unenforced_slo;
use crate::group::Group;

/// The caveats that limit the meaning of the metrics of `cell`.
pub(super) fn caveats(cell: &CellResult, lang: Lang) -> Vec<&'static str> {
    let mut caveats = counted_caveats(cell, lang);
    if p99_hides_waits(cell) {
        caveats.push(hidden_waits_caveat(lang));
    }
    caveats
}

const fn hidden_waits_caveat(lang: Lang) -> &'static str {
    lang.pick(
        "p99 is low only because waiters sleep and send few requests",
        "p99 偏低只是因为等待者在休眠，发出的请求很少",
    )
}

/// Names the `cells` whose p99 leaves out their long waits.
fn hidden_waits<'a>(
    cells: impl Iterator<Item = (&'a Group<'a>, &'a CellResult)>,
    lang: Lang,
) -> Option<String> {
    let affected = cells.filter(|(_, cell)| p99_hides_waits(cell));
    let names = affected.map(|(group, cell)| group.name(cell)).collect_vec();
    if names.is_empty() {
        return None;
    }

    let names = lang.list(&names.iter().map(String::as_str).collect_vec());
    let caveat = hidden_waits_caveat(lang);
    Some(tr!(
        lang,
        "{names}: {caveat} (marked *); compare latency under open-loop load",
        "{names}：{caveat}（标有 *）；请在开环负载下比较延迟"
    ))
}

/// The caveats of `cell` whose warning counts the cells instead of naming them.
fn counted_caveats(cell: &CellResult, lang: Lang) -> Vec<&'static str> {
    let saturated = cell.saturated.unwrap_or_default();
    let noted = |code| cell.notes.iter().any(|note| note.includes(code));
    let latencies = [&cell.response_us, &cell.wait_us, &cell.hold_us, &cell.release_us];
    let mut latencies = latencies
        .into_iter()
        .flatten()
        .flat_map(|it| Outcome::ALL.map(|outcome| *it.get(outcome)))
        .flatten();

    let all = [
        (saturated.generator == Some(true), "load generator saturated", "施压端已饱和"),
        (saturated.witness == Some(true), "resource store saturated", "资源存储已饱和"),
        (saturation::host(cell.host_cpu_percent), "host CPU saturated", "主机 CPU 已饱和"),
        (
            cell.driver.as_ref().is_some_and(|it| it.warm == Some(false)),
            "driver JVM not fully warm",
            "驱动 JVM 未充分预热",
        ),
        (
            socket_share(cell).is_some(),
            "driver's socket takes over 10% of an operation",
            "驱动套接字占单次操作的 10% 以上",
        ),
        (noted("note-trial-partial"), "partial trials", "部分轮次不完整"),
        (noted("note-not-steady"), "throughput not steady", "吞吐不稳定"),
        (
            cell.injections.is_none() && many_failed(cell),
            "over 1% of operations timed out or failed",
            "超过 1% 的操作超时或失败",
        ),
        (noted("note-drifted"), "throughput drifted between trials", "各轮吞吐有漂移"),
        (latencies.any(|it| it.clipped > 0), "latencies clipped at 120 s", "延迟在 120 秒处截断"),
    ];
    all.into_iter().filter(|(holds, ..)| *holds).map(|(_, en, zh)| lang.pick(en, zh)).collect()
}

/// Whether over 1% of the operations timed out or failed. Latency excludes them, so it then looks
/// better than it is.
pub(super) fn many_failed(cell: &CellResult) -> bool {
    cell.outcomes.is_some_and(|it| {
        let errors = it.error.saturating_add(it.unknown) as f64 / it.total().max(1) as f64;
        cell.timeout_share().unwrap_or(0.0) + errors > 0.01
    })
}

/// The warnings of a run. A missed SLO and the reasons for `unknown` verdicts come first, and the
/// request errors of individual cells last.
pub(super) fn warnings(run: &RunResult, groups: &[Group<'_>], lang: Lang) -> Vec<String> {
    let cells =
        || groups.iter().flat_map(|group| group.cells.iter().map(move |cell| (group, *cell)));

    let mut all = unenforced_slo(run, lang).into_iter().collect_vec();
    all.extend(unknown(cells(), lang));
    let idle = cells()
        .filter(|(_, cell)| cell.uncontended)
        .map(|(group, cell)| group.name(cell))
        .collect_vec();
    let idle = lang.list(&idle.iter().map(String::as_str).collect_vec());
    all.extend(run.unexercised().map(|notice| lang.show(&notice) + lang.colon() + &idle));

    all.extend(run.gates.iter().filter_map(|gate| weakness(&gate.rule, &run.scenario, lang)));
    all.extend(ungated(run, lang));
    all.extend(misleading_gates(run, lang));

    all.extend(estimated(run, lang));
    all.extend(hidden_waits(cells(), lang));
    let caveats = cells().flat_map(|(_, cell)| counted_caveats(cell, lang));
    all.extend(caveats.ordered().dedup_with_count().map(|(count, caveat)| {
        let cells = quantity(count, "cell");
        tr!(lang, "{caveat} in {cells} (marked *)", "{caveat}：{count} 个单元（标有 *）")
    }));

    all.extend(run.warnings.iter().map(|it| lang.show(it)));
    all.extend(run.left_out.iter().map(|it| it.words(lang)));
    all.extend(client_libraries(run, lang));

    // Skip cells with faults, where failed requests are expected.
    for (group, cell) in cells().filter(|(_, cell)| cell.injections.is_none()) {
        let name = group.name(cell) + lang.colon();
        all.extend(cell.request_errors.lines().iter().map(|it| name.clone() + &lang.show(it)));
    }
    all
}

/// Warns about what a driver leaves unchecked, and about Rust clients that stand in for an upstream
/// library.
fn client_libraries(run: &RunResult, lang: Lang) -> Vec<String> {
    let drivers = run.cells.iter().filter_map(|cell| cell.driver.as_ref()).map(|it| {
        let library = &it.library;
        let version = &it.version;
        let kinds = it.unchecked.iter().map(|kind| kind.name()).join(", ");
        tr!(
            lang,
            "{library} {version} ran in a driver; not checked: {kinds}",
            "{library} {version} 在驱动中运行；未校验：{kinds}"
        )
    });
    let mut warnings = drivers.unique().collect_vec();

    if !run.calibrations.is_empty() {
        let names = lang.list(&run.calibrations.keys().map(String::as_str).collect_vec());
        warnings.push(tr!(
            lang,
            "{names}: Rust clients; the upstream libraries differ in speed",
            "{names}：使用 Rust 客户端，速度与原版客户端库不同"
        ));
    }
    warnings
}

/// Why the verdict of `cell` is `unknown`.
pub(super) fn why_unknown(cell: &CellResult, lang: Lang) -> String {
    match cell.counted_findings().find_map(|(_, found)| found.reason.as_deref()) {
        Some(why) => lang.show(unmarked(why)),
        None => tr!(lang, "not every kind of violation was checked", "部分违规类型未经校验"),
    }
}

/// One warning for each distinct reason for an `unknown` verdict, naming the cells that it applies
/// to.
fn unknown<'a>(
    cells: impl Iterator<Item = (&'a Group<'a>, &'a CellResult)>,
    lang: Lang,
) -> Vec<String> {
    let open =
        cells.filter(|(_, cell)| cell.verdict == Some(Verdict::Unknown) && !cell.uncontended);
    let reasons =
        open.map(|(group, cell)| (why_unknown(cell, lang), group.name(cell))).collect_vec();

    let line = |why: &str| {
        let names = reasons
            .iter()
            .filter(|(reason, _)| *reason == why)
            .map(|(_, name)| name.as_str())
            .collect_vec();
        let are = if names.len() > 1 { "are" } else { "is" };
        let names = lang.list(&names);
        tr!(lang, "{names} {are} unknown: {why}", "{names} 无法判定：{why}")
    };
    reasons.iter().map(|(reason, _)| reason.as_str()).unique().map(line).collect()
}

/// Warns about gates (pass/fail rules) on `throughput` or `goodput` in cells with many rejections
/// or cache hits, where these metrics do not reflect the speed of the lock.
fn misleading_gates(run: &RunResult, lang: Lang) -> Vec<String> {
    let distorted = |cell: &CellResult| {
        cell.outcomes.is_some_and(|it| cell.rejected() > it.granted) || cell.cache.is_some()
    };
    let warning = |gate: &GateResult| {
        let rule = gate.rule.trim();
        let pairs = [("throughput", "served"), ("goodput", "slo-attainment")];
        let (metric, _) = Metric::of_rule(rule)?;
        let (old, new) = pairs.into_iter().find(|(old, _)| *old == metric)?;
        let mut cells = run.cells.iter().filter(|cell| gate.cells.contains(&cell.head.id));
        let cell = cells.find(|it| distorted(it) && (old == "throughput" || it.cache.is_none()))?;
        let workload = &cell.head.workload;
        Some(tr!(
            lang,
            "`{rule}`: under {workload}, {old} leaves out rejections or cache hits and does not show the speed of the lock; use {new}",
            "`{rule}`：在 {workload} 下，{old} 不计业务拒绝或缓存命中，不能反映锁的速度；请改用 {new}"
        ))
    };
    run.gates.iter().filter_map(warning).collect()
}

/// Warns if a served rate is only an estimate, which has no values for single trials.
fn estimated(run: &RunResult, lang: Lang) -> Option<String> {
    let mut rates = run.cells.iter().filter_map(CellResult::served_or_estimate);
    let place = shell(run.place());
    rates.any(|it| it.per_trial.is_empty()).then(|| {
        tr!(
            lang,
            "served/s is estimated, because an earlier version checked this run; \
             `lockbench judge {place}` computes it from the histories",
            "处理请求/秒为估计值，因为本次运行由旧版本校验；`lockbench judge {place}` \
             可根据历史记录重新计算"
        )
    })
}

/// Warns about violated cells outside a base that no gate covers, because passing gates say nothing about them.
fn ungated(run: &RunResult, lang: Lang) -> Option<String> {
    let violated = run.cells.iter().filter(|cell| cell.verdict == Some(Verdict::Violated));
    let violated = violated.filter(|cell| !is_base_in(run, &cell.head)).map(|cell| &cell.head.id);
    let count = violated.filter(|id| !run.gates.iter().any(|gate| gate.cells.contains(id))).count();
    let cells = quantity(count, "violated cell");
    (count > 0 && !run.gates.is_empty())
        .then(|| tr!(lang, "no gate covers {cells}", "{count} 个违规单元未被任何门禁覆盖"))
}
