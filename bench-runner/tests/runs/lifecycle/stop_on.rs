//! A rule of `stop-on` ends the load, and fails the run.
//!
//! Each load would last for hours, and is bad from its start to its end. A slow machine can
//! therefore only delay the stop.

use serde_json::{Value, json};
use test_servers::RedisServer;

use super::saved_runs::output;
use crate::support::lists::exactly;
use crate::support::single::{assert_reported, run, scenario};
use crate::support::{Bench, files, json};

/// Every request that ends takes far longer than this.
const ALWAYS_SLOW: &str = "stop-on: p50 > 1ms for 1s";

fn stops(bench: &Bench) -> Vec<Value> {
    bench.run_json()["environment"]["load_stops"].as_array().unwrap().clone()
}

/// The facts of each trial of the latest run.
fn trials(bench: &Bench) -> Vec<Value> {
    let saved = files(&bench.latest());
    saved.iter().filter(|file| file.ends_with("trial.json")).map(|file| json(file)).collect()
}

#[test]
fn a_stopped_trial_is_checked_and_no_other_follows() {
    let server = RedisServer::start(&[]);
    // The holder sleeps until it is cancelled, so every request that ends has timed out.
    let bench = Bench::new(&scenario(&[
        &format!("backends: {{ redis: '{}' }}", server.url()),
        "strategies: [redis-lua, redis-set-nx]",
        "workloads: [lock-only: { keys: 1, hold: 10m }]",
        "load: [constant: { rate: 200/s }]",
        "lock: { lease: 1h, acquire-timeout: 50ms }",
        "measure: 2h",
        "gates: []",
        "stop-on: [p99 > 1h, timeout-share > 20% for 1s]",
    ]));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert!(ended.stdout.contains("STOPPED: the rule `timeout-share > 20% for 1s`"), "{ended:?}");
    assert_eq!(server.keys(), [] as [String; 0]);

    let stop = exactly(1, stops(&bench)).remove(0);
    let trial = exactly(1, trials(&bench)).remove(0);
    let window_ns = trial["window_end"].as_f64().unwrap() - trial["window_start"].as_f64().unwrap();
    assert!((window_ns / 1e3 - stop["after_us"].as_f64().unwrap()).abs() <= 1.0, "{stop} {trial}");
    assert_eq!(stop["in_warmup"], false);

    let report = output(&bench, &["report", "runs/latest", "--lang", "zh"], 0);
    assert!(report.contains("已停止：规则"), "{report}");
    assert_reported(&bench, "junit", "<failure");
    output(&bench, &["gate", "runs/latest"], 1);
    std::fs::remove_file(bench.latest().join("run.json")).unwrap();
    output(&bench, &["judge", "runs/latest"], 1);
    assert_eq!(stops(&bench), std::slice::from_ref(&stop));

    // A resumed run keeps the stop, and goes on to the other cell.
    output(&bench, &["run", "scenario.yaml", "--resume", "runs/latest"], 1);
    assert!(exactly(2, stops(&bench)).contains(&stop));
}

#[test]
fn a_rule_also_ends_the_warm_up_and_a_violation_still_counts() {
    let (bench, cell) = run(
        1,
        &[
            "workloads: [lock-only: { keys: 1, hold: 200ms }]",
            "lock: { lease: 2ms, allow-short-lease: true, acquire-timeout: 1m }",
            "warmup: 2h",
            "gates: []",
            ALWAYS_SLOW,
        ],
    );
    assert_eq!(exactly(1, stops(&bench))[0]["in_warmup"], true);
    assert_eq!((&cell["verdict"], &cell["throughput"]), (&json!("violated"), &Value::Null));
}

#[test]
fn a_plan_shows_the_rules_and_commands_that_overload_on_purpose_reject_them() {
    let lines = ["slo: { response: 1s }", "measure: 2s", "stop-on: p99 > 2s for 1m"];
    let bench = Bench::new(&scenario(&lines));
    let plan = output(&bench, &["plan", "scenario.yaml"], 0);
    assert!(plan.contains("stop-on: p99 > 2s for 1m\n") && plan.contains("cannot stop"), "{plan}");

    for command in ["capacity", "audit"] {
        let ended = bench.command(&[command, "scenario.yaml"]).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains("`stop-on`"), "{ended:?}");
    }

    let bench = Bench::new(&scenario(&["stop-on: timeout-share < 20%"]));
    let ended = bench.command(&["plan", "scenario.yaml"]).ends();
    assert!(ended.code == Some(2) && ended.stderr.contains("scenario.yaml:9:24"), "{ended:?}");
}
