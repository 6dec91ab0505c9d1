//! Verdicts, fault reference pages and validation errors suggest remedies for faults. `plan` must
//! accept every scenario that follows such a suggestion.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use results::check::advice::remedies;
use trials::faults::fault::{Entry, Target};

use crate::support::{Bench, Ended, all_faults, single};

fn plan(lines: &[&str]) -> Ended {
    let text = single::scenario(&[lines, &["gates: []"]].concat());
    // `Bench::new` would wait for a JVM slot if the scenario named ZooKeeper. `plan` starts no JVM,
    // so write the scenario afterwards.
    let bench = Bench::new("");
    std::fs::write(bench.folder.path().join("scenario.yaml"), text).unwrap();
    bench.command(&["plan", "scenario.yaml"]).ends()
}

/// A lock that `fault` applies to.
fn strategy(fault: &Entry) -> &'static str {
    match fault.target {
        Target::Ensemble | Target::Leader | Target::Session => "zookeeper-mutex",
        Target::Replicas | Target::Sentinels => "redis-lua: { backend: redis-replicated }",
        Target::Slots => "redis-lua: { backend: redis-cluster }",
        Target::Client => "redis-setnx-expire",
        _ => "redis-lua",
    }
}

/// Asserts that `fault` can be planned with these `options`.
fn assert_accepted<'a>(fault: &Entry, options: impl Iterator<Item = &'a str>, advice: &str) {
    let mut block = BTreeMap::new();
    let mut measure = "measure: 30s";
    for option in options {
        match option.split_once(": ").unwrap_or((option, "")) {
            ("measure", _) => measure = "measure: 60s",
            ("every", "") => drop(block.insert("every", "20s")),
            ("for", "") => drop(block.insert("for", "10s")),
            (key, value) => drop(block.insert(key, value)),
        }
    }
    let block = block.iter().map(|(key, value)| format!("{key}: {value}")).join(", ");
    let ended = plan(&[
        &format!("strategies: [{}]", strategy(fault)),
        "workloads: [seckill]",
        "lock: { lease: 2s }",
        &format!("faults: [{}: {{ {block} }}]", fault.name),
        measure,
    ]);
    assert_eq!(ended.code, Some(0), "{}: {advice}\n{}", fault.name, ended.stderr);
}

fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

#[test]
fn the_remedies_of_an_unknown_verdict_are_accepted() {
    for fault in all_faults() {
        let remedies = remedies(fault.name);
        assert_eq!(remedies.iter().any(|it| it.contains("`point")), fault.points, "{}", fault.name);
        for remedy in remedies {
            assert_accepted(fault, quoted(remedy), remedy);
        }
    }
}

#[test]
fn the_options_that_a_fault_page_suggests_are_accepted() {
    for fault in all_faults() {
        let of_backend = |it: &str| it.starts_with("backends:") || it.starts_with("disposable:");
        for option in quoted(fault.page).filter(|it| it.contains(": ") && !of_backend(it)) {
            assert_accepted(fault, [option].into_iter(), option);
        }
    }
}

#[test]
fn the_remedies_of_a_rejected_fault_are_accepted() {
    const ONE_AGENT: &str = "clients: { agents: 1, instances: 2 }";
    const TWO_AGENTS: &str = "clients: { agents: 2 }";
    const CLUSTER: &str = "strategies: [redis-lua: { backend: redis-cluster }]";
    const SENTINELS: &str = "backends: { redis-replicated: { managed: { sentinels: 3 } } }";
    const MANAGED: &str = "backends: { redis: managed }";

    // Each row has a fault, another scenario line, the remedy that the error must suggest, and the
    // scenario line that applies the remedy.
    for (fault, other, remedy, fixed) in [
        ("pause-client", ONE_AGENT, TWO_AGENTS, TWO_AGENTS),
        ("delay", ONE_AGENT, "agents: all", "faults: [delay: { agents: all }]"),
        ("evict", "backends: { redis: { address: 'redis://127.0.0.1:1' } }", MANAGED, MANAGED),
        (
            "failover: { replication: silent }",
            CLUSTER,
            "replication: reset",
            "faults: [failover: { replication: reset }]",
        ),
        ("split-brain", &SENTINELS.replace('3', "0"), SENTINELS, SENTINELS),
        (
            "partition: { how: reset, way: out }",
            TWO_AGENTS,
            "how: silent",
            "faults: [partition: { how: silent, way: out }]",
        ),
    ] {
        let faults = format!("faults: [{fault}]");
        let replicated = "strategies: [redis-lua: { backend: redis-replicated }]";
        let mut lines = vec![&*faults, other, "measure: 30s", "lock: { lease: 2s }"];
        lines.extend((fault == "split-brain").then_some(replicated));

        let rejected = plan(&lines);
        assert!(rejected.code == Some(2) && rejected.stderr.contains(remedy), "{rejected:?}");

        lines.retain(|line| line.split(':').next() != fixed.split(':').next());
        let accepted = plan(&[&lines[..], &[fixed]].concat());
        assert_eq!(accepted.code, Some(0), "{fault}: {}", accepted.stderr);
    }
}
