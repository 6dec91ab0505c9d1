//! The settings that the answer depends on, and its limits.

use itertools::Itertools as _;
use results::run::scenario::choice::{BRIEF_WAIT, ChoiceTest, Deployment, Incident};
use results::run::wording;
use serde_json::Value;
use text::lang::{Lang, tr};
use text::quantity::quantity;

use crate::choice::facts::Facts;
use crate::conclusion::inputs;
use crate::decision::settings::ownership;
use crate::statement::{Kind, Statement};

/// The settings of managed servers that decide what survives a crash, and how soon it is detected.
const DECISIVE: [&str; 9] = [
    "down-after-milliseconds",
    "cluster-node-timeout",
    "forceSync",
    "tickTime",
    "syncLimit",
    "election-timeout",
    "fsync",
    "synchronous_commit",
    "innodb_flush_log_at_trx_commit",
];

pub(super) fn all<'r>(facts: &Facts<'_>) -> Vec<Statement<'r>> {
    let log = facts.run.cells.first().and_then(|cell| inputs::log(cell, facts.lang));
    let assumed = |text| Statement::new(Kind::Assumption, text);
    let notes = log.into_iter().chain([settings(facts), limits(facts)]).map(assumed);
    let notes = notes.chain(inputs::misread_log(facts.run, facts.lang));
    let notes = notes.chain(inputs::defaults(facts.run, facts.lang));
    notes.chain(short_faults(facts)).chain(cold_servers(facts).map(assumed)).collect()
}

/// The settings of all candidates, followed by those of each. Equal ones are listed together.
fn settings(facts: &Facts<'_>) -> String {
    let lang = facts.lang;
    let described = facts.settings.candidates.iter().map(|it| (it, deployment(facts, it)));
    let described = described.collect_vec();

    let own = described.iter().map(|(_, text)| text).unique().map(|text| {
        let alike = described.iter().filter(|(_, other)| other == text);
        let names = alike.map(|(it, _)| &it.strategy).join(lang.pick(", ", "、"));
        tr!(lang, "{names}: {text}.", "{names}：{text}。")
    });

    let shared = clients(facts).join(lang.pick(", ", "，"));
    let shared = tr!(lang, "Settings: {shared}.", "设置：{shared}。");
    [shared].into_iter().chain(own).join(" ")
}

/// The clients and the network, which all candidates share.
fn clients(facts: &Facts<'_>) -> Vec<String> {
    let lang = facts.lang;
    let Some(options) = facts.run.cells.first().map(|cell| &cell.head.options) else {
        return Vec::new();
    };

    let instances = &options.clients["instances"];
    let workers = &options.clients["workers"];
    let latency = |key: &str| options.network[key].as_str().filter(|time| *time != "0s");

    let mut parts =
        vec![tr!(lang, "{instances} x {workers} workers", "{instances} x {workers} 个 worker")];
    parts.extend(latency("rtt").map(|time| format!("rtt {time}")));
    parts.extend(latency("peer-rtt").map(|time| format!("peer-rtt {time}")));

    let timeouts = facts
        .settings
        .candidates
        .iter()
        .filter_map(|it| facts.cell(&it.strategy, ChoiceTest::Load)?.head.acquire_timeout());
    let timeouts = timeouts.unique().join(" / ");
    parts.push(tr!(lang, "acquire timeout {timeouts}", "加锁超时 {timeouts}"));
    parts
}

/// The servers of a candidate with their settings, and when its lock expires.
fn deployment(facts: &Facts<'_>, deployment: &Deployment) -> String {
    let lang = facts.lang;
    let Deployment { strategy, backend, nodes, sentinels, is_external, .. } = deployment;
    let server = first_server(facts, deployment);
    let product = product(facts, deployment);
    let version = server["version"].as_str().unwrap_or_default();

    let mut parts = vec![format!("{nodes} x {product} {version}").trim_end().to_owned()];
    if *is_external {
        parts.push(tr!(lang, "external", "外部服务器"));
    }
    if *sentinels > 0 {
        let words = quantity(sentinels, "sentinel");
        parts.push(tr!(lang, "{words}", "{sentinels} 个哨兵"));
    }
    parts.extend(persistence(facts, deployment).map(|mode| describe_persistence(mode, lang)));
    if !facts.run.scenario.keys["backends"]["custom"][backend].is_null() {
        parts.push(tr!(lang, "your configuration", "你的配置"));
    }

    let settings = server["settings"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let is_decisive = |setting: &&str| {
        setting
            .split_once('=')
            .is_some_and(|(name, _)| DECISIVE.iter().any(|it| name.ends_with(it)))
    };
    parts.extend(settings.filter(is_decisive).map(str::to_owned));

    parts.extend(facts.cell(strategy, ChoiceTest::Load).map(|cell| match deployment.lock_free {
        Some(_) => format!("guard {}", cell.head.guard),
        None => ownership(cell, lang),
    }));
    parts.join(lang.pick(", ", "，"))
}

pub(super) fn product<'a>(facts: &Facts<'a>, deployment: &'a Deployment) -> &'a str {
    first_server(facts, deployment)["product"].as_str().unwrap_or(&deployment.backend)
}

pub(super) fn persistence<'a>(facts: &Facts<'a>, deployment: &'a Deployment) -> Option<&'a str> {
    // A custom configuration can turn persistence on, which only the server reports.
    let planned = deployment.persistence.as_deref().filter(|mode| *mode != "none");
    planned.or_else(|| first_server(facts, deployment)["persistence"].as_str())
}

fn describe_persistence(mode: &str, lang: Lang) -> String {
    if mode == "none" {
        tr!(lang, "no persistence", "无持久化")
    } else {
        tr!(lang, "persistence {mode}", "持久化 {mode}")
    }
}

/// What the run recorded about one of the servers of `deployment`. Their names begin with its label.
pub(super) fn first_server<'r>(facts: &Facts<'r>, deployment: &Deployment) -> &'r Value {
    let prefix = format!("{}/{}", deployment.strategy, deployment.backend);
    let mut servers = facts.run.environment.facts["servers"].as_object().into_iter().flatten();
    servers.find(|(name, _)| name.starts_with(&prefix)).map_or(&Value::Null, |(_, server)| server)
}

/// Names the locks whose lease was too long for the faults in the user's traffic to outlast it.
fn short_faults<'r>(facts: &Facts<'_>) -> Option<Statement<'r>> {
    let lang = facts.lang;
    let locks = facts.listed().map(|it| &it.strategy).filter(|it| facts.is_lock(it));
    let (names, lengths_ns): (Vec<_>, Vec<_>) = locks
        .filter_map(|name| {
            let cell = facts.cell(name, ChoiceTest::Traffic(Incident::HolderPause))?;
            let pause_ns = cell.head.fault_ns()?;
            (pause_ns < cell.lease_ns()?).then_some((name, pause_ns))
        })
        .unzip();

    let pause_ns = *lengths_ns.first()?;
    let time = wording::setting(pause_ns / 1e3);
    let names = names.iter().join(lang.pick(", ", "、"));
    // A brief pause decides nothing, and the isolation does not follow it.
    let (kind, faults) = if pause_ns <= BRIEF_WAIT.as_secs_f64() * 1e9 {
        (Kind::Detail, lang.pick("a pause", "暂停"))
    } else {
        (Kind::Assumption, lang.pick("a pause or an isolation", "暂停和隔离"))
    };
    let sentence = tr!(
        lang,
        "In your traffic, {faults} lasted {time}, and so did not outlast the lease of {names}.",
        "在你的流量中，{faults}只持续 {time}，没有超过 {names} 的租约。"
    );
    Some(Statement::new(kind, sentence))
}

/// Names the locks whose speed was measured on cold servers.
fn cold_servers(facts: &Facts<'_>) -> Option<String> {
    let lang = facts.lang;
    let is_cold =
        |name: &&String| facts.cell(name, ChoiceTest::Load).is_some_and(|it| it.cold_servers);
    let names = facts.listed().map(|it| &it.strategy).filter(is_cold).join(lang.pick(", ", "、"));
    (!names.is_empty()).then(|| {
        tr!(
            lang,
            "≤: the JVMs of {names} were not fully warmed up; `lockbench run` does that.",
            "≤：{names} 的 JVM 未经充分预热；`lockbench run` 会充分预热。"
        )
    })
}

/// What the run does not show.
fn limits(facts: &Facts<'_>) -> String {
    let lang = facts.lang;
    let mut sentences = vec![lang.pick(
        "A few injections miss rare failures; see `repeat`.",
        "少量注入发现不了罕见故障，可用 `repeat` 增加次数。",
    )];
    if !facts.run.calibrations.is_empty() {
        sentences.push(lang.pick(
            "Java libraries are slower than these clients.",
            "Java 客户端库比这些 Rust 客户端慢。",
        ));
    }
    sentences.join(lang.pick(" ", ""))
}
