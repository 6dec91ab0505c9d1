//! Describes the results of a capacity search, which looks for the highest request rate that meets
//! the SLO.

pub(crate) mod answer;
mod holds;
mod onset;
mod service;
mod sizing;
mod splits;

use history::http::hold::{TracedCommand, TracedHold};
use results::evidence::events::{misread_capture, missing_work};
use results::run::capacity::{Bottleneck, ProbeResult, Scalability, Stage};
use results::run::scenario::search::{Searched, Settings};
use results::run::wording::{duration, load, number, percentage, setting};
use results::run::{CellResult, GateOutcome, RunResult};
pub(super) use sizing::bottleneck;
use text::lang::{Lang, tr};

use crate::capacity::answer::{Answer, lock_name};
use crate::causes;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};
use crate::value::Value;

/// The searches of `run` that are finished, and not refuted by their own probes.
pub(super) fn answers<'r>(run: &'r RunResult, settings: &Settings) -> Vec<Answer<'r>> {
    let sound = run.capacity.iter().filter(|found| !found.is_refuted(settings.percentile()));
    let answers = sound.filter_map(|found| {
        let cell = run.cells.iter().find(|cell| cell.head.id == found.cell)?;
        let lowest_rate = cell.head.options.lowest_rate.unwrap_or(0.0);
        Some(Answer { lowest_rate, ..Answer::new(found, Searched::of_cell(&cell.head), settings) })
    });
    answers.collect()
}

pub(super) fn statements<'r>(scope: &Scope<'r>, answers: &[Answer<'_>]) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let Some(settings) = run.scenario.capacity.as_ref() else { return Vec::new() };
    let percentile = &settings.percentile;
    let slo = setting(settings.slo_us);
    let definition = tr!(
        lang,
        "The capacity is the load with {percentile} of all offered requests within {slo}.",
        "容量指全部请求的 {percentile} 不超过 {slo} 时的负载。"
    );

    let mut all = if settings.is_slo_assumed {
        onset::statements(settings, lang)
    } else {
        vec![Statement::new(Kind::Assumption, definition)]
    };
    for cell in &scope.cells {
        let Some(answer) = answers.iter().find(|it| it.found.cell == cell.head.id) else {
            all.push(unfinished(run, cell, lang));
            continue;
        };
        let name = scope.who(&[cell]);
        if let Some(why) = misread_capture(cell).map(|why| lang.show(&why))
            && answer.outcome() == Some(GateOutcome::NoData)
        {
            let sentence = tr!(
                lang,
                "The capacity of {name} is not known: {why}.",
                "{name} 的容量未知：{why}。"
            );
            let statement =
                Statement::new(Kind::Capacity, sentence).or(tally(answer, answers, lang));
            all.push(statement.deciding(GateOutcome::NoData));
            continue;
        }
        let sentence = if answer.is_slo_assumed && answer.outcome().is_none() {
            onset::sentence(answer, &name, settings, lang)
        } else {
            answer.sentence(&name, lang)
        };
        let statement = Statement::new(Kind::Capacity, sentence).or(tally(answer, answers, lang));
        all.push(statement.deciding(answer.outcome()));
        all.extend(longer_log(answer, lang).map(|it| Statement::clause(Kind::Caveat, cell, it)));

        let kind = if answer.is_need_too_low() { Kind::Caveat } else { Kind::Advice };
        all.extend(answer.lower_limit(lang).map(|it| Statement::clause(kind, cell, it)));
        all.extend(explanation(answer, cell, settings, lang));
        all.extend(service::statements(answer, cell, lang));
        all.extend(answer.scale(lang).map(|it| Statement::new(Kind::Assumption, it)));
        all.extend(holds::statements(answer, cell, settings, lang));
    }
    all
}

/// Says how much traffic would decide `answer`, if only the error of its sample leaves it open.
fn longer_log(answer: &Answer<'_>, lang: Lang) -> Option<String> {
    let need = answer.need.filter(|_| answer.outcome() == Some(GateOutcome::NoData))?;
    let minutes = answer.sample()?.deciding_minutes(need)?;
    let rows = answer.traffic.as_ref()?.recording()?.rows;
    Some(tr!(
        lang,
        "the {rows} recorded requests are too few to decide; replay at least {minutes} min of this traffic.",
        "记录的 {rows} 个请求太少，不足以下结论；请回放至少 {minutes} 分钟的该流量。"
    ))
}

/// Counts the `answers` that have the outcome of `answer`.
fn tally(answer: &Answer<'_>, answers: &[Answer<'_>], lang: Lang) -> String {
    let count = answers.iter().filter(|it| it.outcome() == answer.outcome()).count();
    let of = answers.len();
    let state = match answer.outcome() {
        Some(GateOutcome::Pass) => lang.pick("enough", "足够"),
        Some(GateOutcome::Fail) => lang.pick("too low", "不足"),
        Some(GateOutcome::NoData | GateOutcome::NotTested) => lang.pick("in doubt", "尚无定论"),
        None => return tr!(lang, "The table has each capacity.", "各单元的容量见下表。"),
    };
    tr!(
        lang,
        "Capacity is {state} in {count} of {of} cells.",
        "{of} 个单元中有 {count} 个容量{state}。"
    )
}

fn unfinished<'r>(run: &RunResult, cell: &'r CellResult, lang: Lang) -> Statement<'r> {
    let refuted = run.capacity.iter().find(|it| it.cell == cell.head.id);
    let clause = match refuted.map(|found| load(found.rate, found.scale)) {
        Some(load) => tr!(
            lang,
            "the probes at {load} together missed the SLO; a new search finds the limit.",
            "{load} 的各次探测合计未达到 SLO；请重新搜索。"
        ),
        None => cell.unfinished_search(lang),
    };
    Statement::clause(Kind::Caveat, cell, clause).deciding(GateOutcome::NoData)
}

/// The limit of `cell`, the advice for its target and its scalability fit, as far as it has them.
fn explanation<'r>(
    answer: &Answer<'_>,
    cell: &'r CellResult,
    settings: &Settings,
    lang: Lang,
) -> Vec<Statement<'r>> {
    let found = answer.found;
    let clause = |kind, text| Statement::clause(kind, cell, text);

    let mut evidence = Vec::from_iter(
        found.time_account.as_ref().map(|it| causes::explain_cell(&cell.head, it, lang)),
    );
    if found.limited_by == Bottleneck::OrderQueue {
        evidence.push(tr!(
            lang,
            "At that rate, orders were still being stored long after their replies.",
            "在该速率下，响应返回很久之后订单仍在落库。"
        ));
    }
    evidence.extend(found.hold.iter().flat_map(|hold| traced(hold, has_many_items(cell), lang)));
    // Where no limit has a name, the evidence takes its place.
    let is_nameless = found.limited_by == Bottleneck::Slo && found.time_account.is_some();
    let limit = match service::limit(answer, lang) {
        Some(family) => family,
        None if is_nameless => evidence.remove(0),
        None => answer.limit(lang),
    };
    let mut all = vec![clause(Kind::Limit, limit).with_evidence(evidence)];

    if let Some(why) = missing_work(cell).map(|why| lang.show(&why))
        && found.rate > 0.0
    {
        all.push(clause(
            Kind::Caveat,
            tr!(lang, "that rate may be too high: {why}.", "该速率可能偏高：{why}。"),
        ));
    }
    if let Some((sizing, shape)) = found.target.as_ref().zip(settings.cells.get(&found.cell)) {
        let kind = match answer.outcome() {
            Some(GateOutcome::Pass) => Kind::Advice,
            // The lock may need no remedy, if only the test set-up was too small.
            _ if found.at_least && !sizing.verified => Kind::Advice,
            // Nor does it, if its log passed at the target.
            _ if found.rate >= sizing.rate => Kind::Advice,
            _ => Kind::Remedy,
        };
        let mut lines = sizing::advice(sizing, shape, lang).into_iter();
        all.extend(lines.next().map(|first| clause(kind, first).with_evidence(lines)));
    }
    all.extend(found.scalability.as_ref().map(|fit| clause(Kind::Advice, scalability(fit, lang))));
    all
}

/// Whether the trials of `cell` spread their buyers over several items.
fn has_many_items(cell: &CellResult) -> bool {
    let sale = cell.sale.as_ref();
    !cell.head.has_hot_item() && sale.is_some_and(|sale| sale.rounds > u64::from(cell.trials))
}

/// What an application does under its lock, and the rate that this allows.
fn traced(hold: &TracedHold, has_many_items: bool, lang: Lang) -> Vec<String> {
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
        "A request that runs alone holds {lock} for {time}, which allows about {rate} sales/s for {scope}. Its commands take:",
        "单独执行的请求持有{lock} {time}，因此{scope}每秒最多约售出 {rate} 件。各条命令的耗时："
    )];
    lines.extend(hold.commands.iter().map(|command| traced_command(command, lang)));
    if hold.is_per_item() && has_many_items {
        lines.push(lang.pick("This load was spread over many items, and includes sold-out replies. For one best-seller, set `hot-item: true` in http-sale.", "本次负载分散在多个商品上，且包含售罄的响应。如需测量单个爆款商品，请在 http-sale 中设置 `hot-item: true`。").to_owned());
    }
    lines
}

fn traced_command(command: &TracedCommand, lang: Lang) -> String {
    let TracedCommand { text, duration_us, reply_us } = command;
    let Some(reply_us) = *reply_us else {
        return format!("{}: {text}", duration(*duration_us as f64));
    };

    let reply = duration(reply_us as f64);
    let work = duration(duration_us.saturating_sub(reply_us) as f64);
    tr!(
        lang,
        "{reply}, then {work} in the application: {text}",
        "{reply}，随后应用自身耗时 {work}：{text}"
    )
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
            let peak = peak_workers.map_or_default(|it| {
                tr!(lang, "; the model peaks at {it:.0} workers", "；模型峰值在 {it:.0} 个 worker")
            });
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
