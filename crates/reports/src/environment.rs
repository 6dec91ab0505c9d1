//! The environment section of a report: hosts, servers, and the results of the controls and of
//! lockbench's selftest.
//!
//! A control is a strategy with a known verdict that is run to validate the checkers.

use history::trial::{DriverFacts, WITNESS};
use history::verdict::Verdict;
use itertools::Itertools;
use results::run::{ControlResult, RunResult, wording};
use serde_json::Value;
use text::lang::{Lang, tr};
use text::order::Ordered;

/// The lines of the section, as label and text. Anything that the run did not record is omitted.
pub(super) fn facts(run: &RunResult, lang: Lang) -> Vec<(&'static str, String)> {
    let saved = &run.environment.facts;
    let text = |key: &str| saved[key].as_str().map(str::to_owned);
    let comma = lang.pick(", ", "，");
    let mut facts = vec![
        ("lockbench", [text("lockbench"), text("revision")].into_iter().flatten().join(", ")),
        (
            if run.environment.hosts.is_some() {
                lang.pick("Controller", "控制端")
            } else {
                lang.pick("Host", "主机")
            },
            host(saved, lang),
        ),
        (lang.pick("Servers", "服务器"), servers(saved, lang).join(comma)),
        (lang.pick("File system", "文件系统"), lang.show(&text("filesystem").unwrap_or_default())),
        (lang.pick("Server warm-up", "服务端预热"), warmups(saved).join(comma)),
    ];

    let hosts = run.environment.hosts.iter().flatten();
    let machines = hosts.map(|(name, machine)| (&**machine, &**name)).into_group_map();
    for (machine, names) in machines.into_iter().ordered() {
        let text = [lang.list(&names), lang.show(machine)].join(lang.colon());
        facts.push((lang.pick("Load hosts", "施压主机"), text));
    }
    let networks =
        saved["networks"].as_array().into_iter().flatten().filter_map(|it| network(it, lang));
    facts.extend(networks.map(|it| (lang.pick("Network", "网络"), it)));

    for (name, calibration) in &run.calibrations {
        let text = [name.as_str(), &lang.show(calibration)].join(lang.colon());
        facts.push((lang.pick("Upstream library", "原版客户端库"), text));
    }
    facts.extend(drivers(run, lang).map(|it| (lang.pick("Driver", "驱动"), it)));
    facts.extend(loaded_code(run).map(|it| (lang.pick("Code digest", "代码摘要"), it)));
    let head = run.scenario.invocation.head.as_ref();
    facts.extend(head.map(|it| (lang.pick("Commit", "提交"), it.label(lang))));
    let base = run.scenario.invocation.base.clone();
    facts.extend(base.map(|it| (lang.pick("Base commit", "基准提交"), it)));

    facts.extend(controls(run, lang).into_iter().map(|it| (lang.pick("Control", "对照"), it)));
    facts.push((lang.pick("Selftest", "自检"), selftest(&saved["selftest"], lang)));

    facts.retain(|(_, value)| !value.is_empty());
    facts
}

/// Describes the servers. Consecutive nodes with the same description are counted, not repeated.
fn servers(saved: &Value, lang: Lang) -> Vec<String> {
    let each = saved["servers"].as_object().into_iter().flatten().map(|(name, facts)| {
        server(name.trim_end_matches(|c: char| c == '-' || c.is_ascii_digit()), facts, lang)
    });
    each.dedup_with_count()
        .map(|(count, it)| if count > 1 { format!("{count} x {it}") } else { it })
        .collect()
}

/// The duration of each server warm-up.
fn warmups(saved: &Value) -> Vec<String> {
    let each = saved["server_warmup"].as_object().into_iter().flatten();
    each.filter_map(|(name, it)| Some(format!("{name} {:.1}s", it["seconds"].as_f64()?))).collect()
}

/// One line for each client library that ran in a driver.
fn drivers(run: &RunResult, lang: Lang) -> impl Iterator<Item = String> {
    let drivers = run.cells.iter().filter_map(|cell| cell.driver.as_ref());
    let distinct = drivers.unique_by(|driver| (&driver.library, &driver.version));
    distinct.map(move |DriverFacts { library, version, call_us, .. }| {
        tr!(
            lang,
            "{library} {version}; an empty call takes {call_us} µs",
            "{library} {version}；空调用耗时 {call_us} µs"
        )
    })
}

/// Describes the machine of the controller.
fn host(saved: &Value, lang: Lang) -> String {
    let text = |key: &str| saved[key].as_str().map(str::to_owned);
    let host = [
        saved["cpu_count"].as_u64().map(|cores| tr!(lang, "{cores} cores", "{cores} 核")),
        text("cpu_model"),
        text("kernel"),
        saved["load_before"]
            .as_f64()
            .map(|load| tr!(lang, "load {load:.2} before the run", "运行前负载 {load:.2}")),
        (saved["shared_cores"] == true)
            .then(|| lang.pick("shared by clients and servers", "客户端与服务端共用").to_owned()),
    ];
    host.into_iter().flatten().join(lang.pick(", ", "，"))
}

/// The start of each digest of a user's own driver, with its command.
fn loaded_code(run: &RunResult) -> impl Iterator<Item = String> {
    let all = &run.environment.driver_digests;
    let lines = run.cells.iter().filter_map(move |cell| {
        let command = cell.head.options.strategy["command"].as_array()?;
        let command = command.iter().filter_map(Value::as_str).join(" ");
        let digests = all.get(&cell.head.id)?.iter().map(|it| format!("{it:.12}")).join(", ");
        (!digests.is_empty()).then(|| format!("{digests} ({command})"))
    });
    lines.unique()
}

/// Describes a server's version and persistence, which determines how durable its locks are.
/// Persistence is omitted for the resource store, which holds no locks.
fn server(name: &str, facts: &Value, lang: Lang) -> String {
    let text = |field: &str| facts.get(field).and_then(Value::as_str);
    let version = text("version").unwrap_or(lang.pick("unknown version", "版本未知"));
    let version = if text("product") == Some("valkey") {
        format!("(Valkey) {version}")
    } else {
        version.to_owned()
    };

    let persistence = if name == WITNESS { None } else { text("persistence") };
    match persistence {
        Some("none") => {
            tr!(lang, "{name} {version} without persistence", "{name} {version}（无持久化）")
        }
        Some(persistence) => tr!(
            lang,
            "{name} {version} with persistence {persistence}",
            "{name} {version}（持久化：{persistence}）"
        ),
        None => format!("{name} {version}"),
    }
}

/// Describes the added latency between clients and servers, including the proxy's own overhead.
fn network(network: &Value, lang: Lang) -> Option<String> {
    let rtt = network.get("rtt_us").and_then(Value::as_f64)?;
    let links = network.get("links").and_then(Value::as_object)?.iter().map(|(name, link)| {
        let micros = |field: &str| link.get(field).and_then(Value::as_f64);
        match (micros("round_trip_us"), micros("own_cost_us")) {
            (Some(seen), Some(own)) => tr!(
                lang,
                "{name} {seen:.0} µs, of which the proxy itself costs {own:.0} µs",
                "{name} {seen:.0} µs，其中代理自身占 {own:.0} µs"
            ),
            _ => tr!(lang, "{name} not measured", "{name} 未测量"),
        }
    });
    let links = links.collect_vec().join(lang.pick("; ", "；"));

    let asked = if rtt > 0.0 {
        tr!(lang, "round trips of {rtt:.0} µs ", "往返延迟 {rtt:.0} µs，")
    } else {
        String::new()
    };
    Some(tr!(lang, "{asked}through proxies ({links})", "{asked}经过代理（{links}）"))
}

fn selftest(score: &Value, lang: Lang) -> String {
    let ratio = |key: &str| {
        Some(format!("{}/{}", score[key]["right"].as_u64()?, score[key]["all"].as_u64()?))
    };
    match ratio("caught").zip(ratio("cleared")) {
        Some((detected, passed)) => tr!(
            lang,
            "{detected} defects detected, {passed} correct cases passed",
            "检出缺陷 {detected}，正确用例通过 {passed}"
        ),
        None => lang.pick("not run with this build", "此构建未运行自检").to_owned(),
    }
}

/// One line for each control that gave the expected verdict, listing the workloads on which it did.
fn controls(run: &RunResult, lang: Lang) -> Vec<String> {
    let right = || run.controls.iter().filter(|control| control.right());
    let line = |ControlResult { control, expected, .. }: &ControlResult| {
        let workloads =
            right().filter(|it| it.control == *control).map(|it| &it.workload).join(", ");
        let result = if *expected == Verdict::Violated {
            lang.pick("violations detected", "检出违规")
        } else {
            lang.pick("passed", "通过")
        };
        tr!(
            lang,
            "{control} on {workloads}: {result}, as expected",
            "{control}（{workloads}）：{result}，符合预期"
        )
    };
    right().map(line).unique().collect()
}

/// The controls that ran and did not give the expected verdict.
pub(super) fn failed_controls(run: &RunResult, lang: Lang) -> impl Iterator<Item = String> {
    run.controls.iter().filter(|it| !it.right() && it.verdict.is_some()).map(move |result| {
        let ControlResult { control, workload, reason, .. } = result;
        let [found, expected] =
            [result.verdict, Some(result.expected)].map(|it| wording::verdict_in(it, lang));
        let reason =
            reason.as_deref().map_or_default(|why| [lang.colon(), &lang.show(why)].concat());
        tr!(
            lang,
            "{control} on {workload} is {found}, expected {expected}{reason}",
            "{control}（{workload}）的结果为“{found}”，预期为“{expected}”{reason}"
        )
    })
}
