//! No default decides an answer in silence. Each is derived from the question, is that of its product, or is
//! named with the answer. A new key fails here until it has one of those origins.

use itertools::Itertools as _;
use plan::Plan;
use plan::timers::Timers;
use strategies::strategy::BackendKind;

use crate::planning::matrix::replays::key_option;
use crate::scenario::syntax::reference::keys;

const SALE: &str = "workloads: [seckill: { items: 5000, work: 300ms }]\n";

enum Origin {
    /// These lines change the value that the function reads from a plan.
    Derived(&'static str, fn(&Plan) -> String),
    /// A gate on the outage of this lock gives the backend the timers of its product.
    Product(&'static str, BackendKind),
    /// An answer on an SLO names this setting.
    Named(&'static str),
    /// It is a part of the id of a cell, by which an answer names what it is about.
    Axis(&'static str),
    /// It sets how lockbench measures, or is the absence of something that the user may add.
    Method,
}

fn origin(key: &str) -> Origin {
    match key {
        "lock.lease" => {
            Origin::Derived("workloads: [seckill: { work: 3s }]\nmeasure: 1m", |plan| {
                format!("{:?}", plan.cells[0].lock.lease)
            })
        }
        "lock.patience" | "lock.acquire-timeout" => {
            Origin::Derived("slo: { response: 3s }", |plan| {
                format!("{:?}", plan.cells[0].lock.patience)
            })
        }
        "clients.workers" => Origin::Derived("load: [constant: { rate: 500/s }]", |plan| {
            plan.cells[0].clients.workers.to_string()
        }),
        "clients.agents" => Origin::Derived("clients: { instances: 4 }", |plan| {
            plan.cells[0].clients.agents.to_string()
        }),
        "backends.redis-replicated" => Origin::Product(
            "redis-lua: { backend: redis-replicated }",
            BackendKind::RedisReplicated,
        ),
        "backends.redis-cluster" => {
            Origin::Product("redis-lua: { backend: redis-cluster }", BackendKind::RedisCluster)
        }
        "backends.zookeeper" => Origin::Product("zookeeper-mutex", BackendKind::ZooKeeper),
        "backends.etcd" => Origin::Product("etcd-mutex", BackendKind::Etcd),
        "clients.instances" => Origin::Named("clients: { instances: 2, workers: 8 }"),
        "network.rtt" | "network.jitter" | "network.peer-rtt" => Origin::Named("network: none"),
        // A server without timers differs from the user's in where it runs.
        backend if backend.starts_with("backends.") => Origin::Named("network: none"),
        "load" => Origin::Axis("closed"),
        "callers" => Origin::Axis("naive"),
        "guards" | "faults" => Origin::Axis("none"),
        "seed"
        | "alternatives"
        | "variants"
        | "sweep"
        | "lock.allow-short-lease"
        | "warmup"
        | "server-warmup"
        | "measure"
        | "operations"
        | "trials"
        | "repeat"
        | "controls"
        | "slo.response"
        | "slo.percentile"
        | "neighbour"
        | "neighbour.rate"
        | "neighbour.quiet"
        | "prefix"
        | "keep"
        | "gates"
        | "stop-on"
        | "accept"
        | "budget"
        | "strict"
        | "slices" => Origin::Method,
        _ => panic!("say where the default of `{key}` comes from"),
    }
}

fn plan(lock: &str, lines: &str) -> Plan {
    let workloads = if lines.contains("workloads:") { "" } else { SALE };
    super::plan(&format!("name: a\nstrategies: [{lock}]\n{workloads}{lines}")).unwrap()
}

/// The defaults that an answer on the SLO of this `workload` names.
fn named(workload: &str) -> Vec<String> {
    let lines = format!("workloads: [{workload}]\nslo: {{ response: 1s }}");
    let has_permits = workload.starts_with("concurrency-limit");
    plan(if has_permits { "redisson-permit-semaphore" } else { "redis-lua" }, &lines)
        .effective
        .assumed
}

#[test]
fn every_default_of_a_scenario_has_an_origin() {
    for key in keys().filter(|key| !key.default.is_empty()).map(|key| key.path) {
        match origin(key) {
            Origin::Derived(lines, value) => {
                assert_ne!(
                    value(&plan("redis-lua", "")),
                    value(&plan("redis-lua", lines)),
                    "{key}"
                );
            }
            Origin::Product(lock, kind) => {
                let fault = if kind == BackendKind::RedisCluster {
                    "failover: { replication: reset }"
                } else {
                    "kill-leader"
                };
                let plan = plan(lock, &format!("faults: [{fault}]\ngates: [outage <= 10s]"));
                assert_eq!(plan.backends.timers.get(&kind), Some(&Timers::stock(kind)), "{key}");
            }
            Origin::Named(setting) => {
                assert!(named("seckill").iter().contains(&setting.to_owned()), "{key}");
            }
            Origin::Axis(name) => {
                assert!(plan("redis-lua", "").cells[0].head.id.split('.').contains(&name), "{key}");
            }
            Origin::Method => {}
        }
    }
}

#[test]
fn the_work_and_the_keys_of_every_workload_are_named_until_they_are_stated() {
    let catalogue = workloads::catalog::all().map(|entry| entry.name);
    for (name, keys) in catalogue.filter_map(|name| Some((name, key_option(name)?.name))) {
        let is_option = |it: &String| !["clients", "network"].iter().any(|key| it.starts_with(key));
        let options = named(name).into_iter().filter(is_option).collect_vec();
        let has = |option: &str| options.iter().any(|it| it.starts_with(&format!("{option}: ")));
        assert!(
            has(keys) && ["work", "hold", "rebuild"].into_iter().any(has),
            "{name}: {options:?}"
        );

        let stated = named(&format!("{name}: {{ {} }}", options.join(", ")));
        assert!(!stated.iter().any(is_option), "{name}: {stated:?}");
    }
}

#[test]
fn a_scenario_that_describes_its_load_assumes_nothing() {
    let lines = "load: [constant: { rate: 5/s }]\nslo: { response: 1s }";
    assert_eq!(plan("redis-lua", lines).effective.assumed, [""; 0]);
}

#[test]
fn a_gate_on_an_outage_names_the_lease_until_it_is_stated() {
    let assumed = |lock, gate: &str| {
        plan(lock, &format!("faults: [kill-leader]\nmeasure: 30s\ngates: [{gate}]"))
            .effective
            .assumed
    };
    assert_eq!(assumed("zookeeper-mutex", "outage <= 20s"), ["lease: 2s"]);
    assert_eq!(assumed("zookeeper-mutex", "double-grants == 0"), [""; 0]);
    for stated in ["zookeeper-mutex: { session-timeout: 4s }", "zookeeper-mutex: { lease: 4s }"] {
        assert_eq!(assumed(stated, "outage <= 20s"), [""; 0]);
    }
}
