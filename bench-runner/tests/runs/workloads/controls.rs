//! Controls keep to the ceiling of their resource store, and still get their verdicts.

use test_servers::{PostgresServer, RedisServer, mysql_database};

use crate::support::Bench;
use crate::support::lists::exactly;
use crate::support::single::scenario;

/// A scenario of little load, whose `store` at `url` has `ceiling`.
fn bench(workloads: &str, store: &str, url: &str, ceiling: &str) -> Bench {
    Bench::new(&scenario(&[
        &format!("workloads: [{workloads}]"),
        &format!("backends: {{ {store}: {{ address: '{url}', ceiling: {{ {ceiling} }} }} }}"),
        "strategies: [control-in-process]",
        "load: [constant: { rate: 2/s, arrivals: uniform }]",
        "clients: { instances: 1, workers: 1 }",
        "controls: true",
        "gates: []",
    ]))
}

fn assert_right(bench: &Bench, controls: usize) {
    let ended = bench.run(&[]).ends();
    let run = bench.run_json();
    for control in exactly(controls, run["controls"].as_array().unwrap()) {
        assert_eq!(control["verdict"], control["expected"], "{control}");
    }
    assert!(ended.code == Some(0) && run["trusted"] == true, "{ended:?}");
}

#[test]
fn controls_run_under_the_ceiling_of_a_database() {
    let mysql = mysql_database();
    let postgres = PostgresServer::start();
    for (store, url, ceiling) in [
        ("mysql", mysql.url(), "operations: 200/s, connections: 30"),
        ("postgres", postgres.url("postgres"), "operations: 2000/s, connections: 8"),
    ] {
        assert_right(&bench(&format!("seckill: {{ store: {store} }}"), store, &url, ceiling), 2);
    }
}

#[test]
fn controls_run_under_the_ceiling_of_a_witness() {
    let redis = RedisServer::start(&[]);
    let ceiling = "operations: 1000/s, connections: 20";
    assert_right(&bench("seckill", "witness", &redis.url(), ceiling), 3);
}

#[test]
fn a_ceiling_that_no_control_fits_has_a_remedy() {
    let ceiling = "operations: 2000/s, connections: 5";
    let bench = bench("seckill: { store: mysql }", "mysql", "mysql://me@127.0.0.1:1/a", ceiling);
    let ended = bench.command(&["plan", "scenario.yaml"]).ends();
    let words = ended.stderr.replace('│', " ").split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(ended.code, Some(2), "{words}");
    for part in ["control-none.seckill: 6 connections are needed", "or set `controls: false`"] {
        assert!(words.contains(part), "{words}");
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_workload_has_controls_under_a_ceiling() {
        let redis = RedisServer::start(&[]);
        let names: Vec<_> = workloads::catalog::WORKLOADS.iter().map(|entry| entry.name).collect();
        let ceiling = "operations: 300/s, connections: 7";
        assert_right(&bench(&names.join(", "), "witness", &redis.url(), ceiling), 3 * names.len());
    }
}
