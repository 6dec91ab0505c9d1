//! Verdicts and metrics of distributed runs.

use std::collections::HashMap;

use history::event::{EventKind, Outcome};
use history::reader::HistoryReader;
use history::trial::TrialFacts;
use itertools::Itertools;
use results::check::checked_trial;
use results::metrics::latency::{Latencies, LatencyKind, Tag};
use serde_json::Value;
use test_servers::{EtcdCluster, PostgresServer, RedisServer, ZooKeeperEnsemble};

use super::rig::{Rig, exits};
use crate::runs::applications::invariants::counter;
use crate::runs::applications::{Instance, sale};
use crate::runs::workloads::crowds;
use crate::support::lists::exactly;
use crate::support::{files, json, replay, single};

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

fn assert_valid(cell: &Value) {
    assert_eq!(cell["verdict"], "valid", "{}: {}", cell["id"], cell["violations"]);
}

/// Recomputes counts and response times from the raw histories, each on its own clock. The trial has no warm-up.
fn assert_recomputed(rig: &Rig, cell: &Value) {
    let folder = rig.bench.latest().join("cells").join(cell["id"].as_str().unwrap()).join("1");
    let facts: TrialFacts = serde_json::from_value(json(&folder.join("trial.json"))).unwrap();

    let mut responses = Latencies::new();
    let mut all = 0;
    for (host, seconds) in facts.host.remote.iter().zip([0.0, 1.0, 86_400.0]) {
        let window = host.start..host.start + facts.window_end - facts.window_start;
        let names = host.agents.iter().flat_map(|agent| &facts.agents[*agent as usize].histories);
        let mut open = HashMap::new();
        let mut operations = 0;
        let mut acquisitions = 0;
        for event in names.flat_map(|name| HistoryReader::open(&folder.join(name)).unwrap()) {
            let [due, acquired, released] = open.entry(event.op).or_insert([0; 3]);
            match event.kind {
                EventKind::Start => {
                    *due = event.arg;
                    operations += u64::from(window.contains(&event.arg));
                }
                EventKind::AcquireReturn => *acquired = event.at,
                EventKind::ReleaseReturn => *released = event.at,
                EventKind::Finish
                    if event.arg == Outcome::Granted as u64 && window.contains(due) =>
                {
                    responses.record(*released - *due);
                    acquisitions += u64::from(window.contains(acquired));
                }
                _ => {}
            }
        }

        let load = &cell["hosts"][&host.name];
        assert!(
            load["operations"] == operations && load["acquisitions"] == acquisitions,
            "{operations}, {acquisitions}: {load}"
        );
        assert!(
            (number(&load["clock_offset_us"]) - seconds * 1e6).abs()
                <= number(&load["clock_error_us"]),
            "{load}"
        );
        all += acquisitions;
    }

    let saved = checked_trial::load(&folder).unwrap();
    let tag = Tag::new(LatencyKind::Response, Outcome::Granted);
    assert_eq!(saved.latencies.iter().find(|it| it.0 == tag).unwrap().1, &responses);
    assert_eq!(saved.result.figures.grants, all);
    assert_eq!(cell["outcomes"]["granted"], responses.count());
}

fn assert_offered(cell: &Value, rate: f64) {
    let hosts = cell["hosts"].as_object().unwrap();
    assert_eq!(hosts.len(), 3);
    for host in hosts.values() {
        let offered = number(&host["operations"]) / number(&host["seconds"]);
        assert!((3.0 * offered / rate - 1.0).abs() < 0.01, "{host}");
    }
}

#[test]
fn three_hosts_give_an_ordinary_run_directory() {
    let rig = Rig::private(3);
    let cells = rig.cells(&[
        "controls: true",
        "load: [constant: { rate: 300/s, arrivals: uniform }]",
        "workloads: [serial-number: { series: 4, work: 5ms }]",
        "clients: { agents: 2, instances: 6, workers: 4 }",
        "measure: 3s",
    ]);

    assert_valid(&cells[0]);
    assert_recomputed(&rig, &cells[0]);
    assert_offered(&cells[0], 300.0);

    for command in ["plan", "doctor"] {
        exits(rig.lockbench(&format!("{command} scenario.yaml --hosts 3")), 0, "witness");
    }

    let before = rig.bench.run_json();
    assert!(
        before["controls"][3]["control"] == "control-none-across-hosts"
            && before["controls"][3]["verdict"] == "violated"
    );
    exits(rig.lockbench("judge runs/latest"), 0, "Load hosts: 3");
    assert_eq!(rig.bench.run_json()["cells"], before["cells"]);

    for format in ["text", "markdown", "html"] {
        single::assert_reported(&rig.bench, format, "host h2: 100 operations/s");
    }
    exits(rig.lockbench("report runs/latest --lang zh --details"), 0, "主机 h2");

    let schema = serde_json::from_str(include_str!("../../../../docs/run.schema.json")).unwrap();
    jsonschema::validate(&schema, &before).unwrap();

    for file in files(&rig.bench.latest()) {
        assert!(
            !String::from_utf8_lossy(&std::fs::read(&file).unwrap()).contains("hush"),
            "{}",
            file.display()
        );
    }
    assert_eq!(rig.resource_keys().trim(), "");
}

#[test]
fn a_missing_lock_is_detected_by_either_method() {
    let rig = Rig::private(3);
    let cells = rig.cells(&[
        "strategies: [control-none]",
        "workloads: [serial-number: { series: 1, work: 5ms }, lock-only: { keys: 1, hold: 100ms }]",
        "clients: { instances: 3, workers: 1 }",
        "gates: []",
    ]);
    for (cell, proof) in cells.iter().zip_eq(["sequence", "clock-bounds"]) {
        let found = &cell["violations"]["mutual-exclusion"];
        assert!(
            number(&found["proofs"][proof]) > 0.0 && found["proofs"]["same-clock"].is_null(),
            "{found}"
        );
        exits(
            rig.lockbench(&format!("history runs/latest {} --violation 1", cell["id"])),
            0,
            "--trial 1 --hosts 3",
        );
        assert!(found["examples"][0].as_str().unwrap().contains("proved by"));
    }
}

#[test]
fn a_sql_resource_needs_no_witness() {
    let rig = Rig::loopback(2);
    let server = PostgresServer::start();
    let cells = rig.cells(&[
        "strategies: [postgres-advisory-lock]",
        "workloads: [seckill: { store: postgres, stock: 5 }]",
        &format!("backends: {{ postgres: '{}' }}", server.url("postgres")),
        "network: { rtt: 1ms }",
        "operations: 100",
    ]);
    assert_valid(&cells[0]);
}

#[test]
fn the_controller_deletes_only_the_keys_that_its_hosts_used() {
    let rig = Rig::loopback(2);
    rig.cells(&[
        "strategies: [redis-lua-fenced]",
        "workloads: [serial-number: { series: 100000 }]",
        "load: [constant: { rate: 50/s }]",
        "gates: []",
    ]);
    for port in &rig.ports[1..] {
        let ask = |command: &str| rig.shell(&format!("redis-cli -p {port} -a $PW {command}"));
        assert_eq!(ask("dbsize").trim(), "0");
        let stats = ask("info stats");
        let received = stats.lines().find_map(|it| it.strip_prefix("total_net_input_bytes:"));
        assert!(received.unwrap().parse::<u64>().unwrap() < 200_000, "{stats}");
    }
}

#[test]
fn hosts_send_requests_to_a_running_application() {
    let rig = Rig::loopback(2);
    let redis = RedisServer::start(&[]);
    let instances = [(); 2].map(|()| Instance::start(&redis.url(), None));
    let cells = rig.cells(&[
        &format!("strategies: [app: {{ urls: {:?} }}]", instances.each_ref().map(|it| &it.url)),
        &format!("workloads: [{}, http-invariant: {}]", sale("script"), counter("count")),
        &format!("backends: {{ redis: {{ address: {:?}, disposable: true }} }}", redis.url()),
        "lock: { lease: 5s }",
        "operations: 200",
        "load: [closed: { think: 10ms }]",
        "clients: { instances: 2, workers: 4 }",
    ]);
    exactly(2, cells).iter().for_each(assert_valid);
}

#[test]
fn hosts_send_the_keys_of_a_log_to_a_running_application() {
    let rig = Rig::loopback(2);
    replay::write_log(&rig.bench);
    let redis = RedisServer::start(&[]);
    let instances = [(); 2].map(|()| Instance::start(&redis.url(), None));
    let cells = rig.cells(&[
        &format!("strategies: [app: {{ urls: {:?} }}]", instances.each_ref().map(|it| &it.url)),
        &format!("workloads: [{}]", sale("script")),
        &format!("backends: {{ redis: {{ address: {:?}, disposable: true }} }}", redis.url()),
        "lock: { lease: 5s }",
        &replay::load("1x"),
        "measure: 6s",
        "clients: { instances: 2, workers: 4 }",
        "gates: []",
    ]);

    // The two keys have 48 and 16 rows, and their items have stock for 95% of them.
    let sale = &cells[0]["sale"];
    assert_eq!([&sale["rounds"], &sale["sold"]], [2, 45 + 15]);
}

#[test]
fn operations_are_counted_over_all_hosts_after_the_faults_of_each() {
    let rig = Rig::loopback(2);
    let cells = rig.cells(&[
        "operations: 50",
        "measure: 1h",
        "load: [constant: { rate: 100/s, arrivals: uniform }]",
        "faults: [none, kill-client: { at: 1s }, flush-scripts: { at: 1s }]",
        "workloads: [lock-only: { pick: own, hold: 1ms }]",
        "clients: { instances: 2, workers: 2 }",
        "gates: []",
    ]);
    for cell in exactly(3, cells) {
        let counted = if cell["fault"] == "none" {
            "/outcomes/granted"
        } else {
            "/availability/after/grants"
        };
        assert!(number(cell.pointer(counted).unwrap()) >= 50.0, "{cell}");
    }
    assert_eq!(rig.bench.run_json()["partial"], false);
}

#[test]
fn a_crowd_ends_when_all_hosts_have_answered() {
    let rig = Rig::loopback(2);
    crowds::assert_answered(&rig.cells(&crowds::SALE)[0]);
}

mod slow {
    use super::*;

    #[test]
    fn a_million_acquisitions_of_correct_locks_show_no_violation() {
        let rig = Rig::private(3);
        let mut acquisitions = 0.0;
        while acquisitions < 1e6 {
            let lines = [
                "strategies: [redis-lua, redisson-lock]",
                "workloads: [serial-number: { series: 16, work: 0ms }, lock-only: { keys: 16, pick: uniform, hold: 0ms }]",
                "clients: { instances: 3, workers: 16 }",
                "load: [closed: { think: 1ms }]",
                "measure: 10s",
                "gates: []",
            ];
            for cell in exactly(4, rig.cells(&lines)) {
                let counted = cell["counted"].as_array().unwrap().iter();
                counted.for_each(|kind| {
                    assert_eq!(
                        cell["violations"][kind.as_str().unwrap()]["count"],
                        0,
                        "{}",
                        cell["violations"]
                    );
                });
                if cell["workload"] == "serial-number" {
                    assert_valid(&cell);
                }
                assert_recomputed(&rig, &cell);
                acquisitions += number(&cell["outcomes"]["granted"]);
            }
        }
    }

    #[test]
    fn capacity_is_searched_on_the_hosts() {
        let rig = Rig::loopback(2);
        rig.scenario(&[
            "slo: { response: 500ms, percentile: p50 }",
            "workloads: [serial-number: { series: 1, work: 20ms }]",
            "gates: []",
        ]);
        exits(
            rig.lockbench(&format!(
                "capacity scenario.yaml --probe 300ms --hosts 2 {}",
                rig.nats()
            )),
            0,
            "Load hosts: 2",
        );
        let run = rig.bench.run_json();
        let probes = run["capacity"][0]["probes"].as_array().unwrap();
        assert!(
            [true, false].iter().all(|passed| probes.iter().any(|it| it["passed"] == *passed)),
            "{probes:?}"
        );
        assert!(number(&run["cells"][0]["hosts"]["h1"]["acquisitions"]) > 0.0);
    }

    #[test]
    fn every_backend_is_reached_directly_and_through_links() {
        let rig = Rig::loopback(3);
        let etcd = EtcdCluster::start(1);
        let mut zookeeper = ZooKeeperEnsemble::single();
        let quorum = RedisServer::start_several(3);
        let quorum: Vec<_> = quorum.iter().map(RedisServer::url).collect();
        let more = format!(
            "etcd: {}\n  zookeeper: 127.0.0.1:{}\n  postgres: {{ address: '{}', disposable: true }}\n  redis-quorum: {quorum:?}",
            etcd.url(),
            zookeeper.servers()[0].port(),
            PostgresServer::shared().url("postgres")
        );
        for network in ["", "network: { rtt: 2ms }"] {
            let strategies =
                "strategies: [etcd-mutex, zookeeper-mutex, postgres-advisory-lock, redlock]";
            rig.cells(&[strategies, &rig.backends(&more), network, "operations: 100"])
                .iter()
                .for_each(assert_valid);
        }
    }

    #[test]
    fn every_workload_passes_its_controls_across_two_hosts() {
        let rig = Rig::loopback(2);
        let names: Vec<_> = workloads::catalog::WORKLOADS.iter().map(|it| it.name).collect();
        let backends = rig.backends("").replace("5000000/s", "20000/s");
        let cells = rig.cells(&[
            &format!("workloads: [{}]", names.join(", ")),
            &backends,
            "strategies: [redis-lua, redisson-semaphore]",
            "load: [closed: { think: 10ms }]",
            "controls: true",
            "gates: []",
        ]);
        assert_eq!(rig.bench.run_json()["controls"].as_array().unwrap().len(), 4 * names.len());
        assert!(exactly(2 * names.len(), cells).iter().all(|cell| cell["verdict"] != "violated"));
    }
}

#[test]
fn a_request_that_outlasts_the_window_is_awaited_on_its_host() {
    // The second request waits for the first, and ends about 3 s after the window.
    let cells = Rig::loopback(2).cells(&[
        "workloads: [lock-only: { keys: 1, hold: 2s }]",
        "load: [constant: { rate: 2/s, arrivals: uniform }]",
        "lock: { lease: 1m }",
        "slo: { response: 1m, percentile: p50 }",
        "measure: 1s",
        "gates: []",
    ]);
    assert_eq!(cells[0]["slo_attainment"], 1.0, "{}", cells[0]);
}
