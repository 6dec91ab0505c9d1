//! A resumed run completes, whatever state it was left in.

use std::fs;
use std::path::PathBuf;

use nix::sys::signal::Signal;
use serde_json::json;
use test_servers::{RedisServer, eventually};

use super::saved_runs::{edit, output};
use crate::support::faulted::count;
use crate::support::single::{run, scenario};
use crate::support::{Bench, alive, files};

const RESUME: [&str; 4] = ["run", "scenario.yaml", "--resume", "runs/latest"];

/// The files called `name` of the latest run, in the order of their paths.
fn saved(bench: &Bench, name: &str) -> Vec<PathBuf> {
    let mut found = files(&bench.latest());
    found.retain(|file| file.ends_with(name));
    found.sort();
    found
}

fn cut_short(bench: &Bench, result: &std::path::Path) {
    for file in [result, &result.with_file_name("trial.json")] {
        edit(bench, file.to_str().unwrap(), |saved| saved["partial"] = json!("interrupted"));
    }
}

#[test]
fn a_trial_that_is_stopped_after_a_violation_counts_and_is_measured_again() {
    for signal in [Signal::SIGINT, Signal::SIGKILL] {
        let server = RedisServer::start(&[]);
        let bench = Bench::new(&scenario(&[
            &format!("backends: {{ redis: '{}' }}", server.url()),
            "workloads: [seckill: { stock: 100000, work: 20ms }]",
            "lock: { lease: 2ms, allow-short-lease: true }",
            "measure: 4s",
            "gates: [mutual-exclusion >= 1, throughput > 0/s]",
        ]));

        let running = bench.run(&[]).past_preflight();
        eventually("holds have overlapped", || server.calls_of("evalsha") > 40);
        let agents = running.agents();
        running.signal(signal);
        running.ends();
        eventually("the agents end", || !agents.iter().any(|pid| alive(*pid)));

        output(&bench, &RESUME, 0);
        let cell = bench.cells(1).remove(0);
        assert_eq!((&cell["verdict"], &cell["trials"]), (&json!("violated"), &json!(1)));
        assert_eq!(cell["violations"]["mutual-exclusion"]["trials"]["seen"], 2, "{cell}");
        assert_eq!(saved(&bench, "uncleaned"), [] as [std::path::PathBuf; 0]);

        for command in [&RESUME[..], &["judge", "runs/latest"], &["gate", "runs/latest"]] {
            output(&bench, command, 0);
            assert_eq!(bench.cells(1)[0], cell);
        }

        let id = cell["id"].as_str().unwrap();
        output(&bench, &["history", "runs/latest", id, "--trial", "1", "--violation", "1"], 0);
        assert_eq!(saved(&bench, "result.json").len(), 2);
    }
}

#[test]
fn a_replaced_trial_in_the_middle_is_made_up_for_at_the_end() {
    let short_lease = "lock: { lease: 2ms, allow-short-lease: true }";
    let long_hold = "workloads: [lock-only: { keys: 1, hold: 20ms }]";
    let (bench, before) = run(0, &[short_lease, long_hold, "trials: 2", "gates: []"]);
    cut_short(&bench, &saved(&bench, "result.json")[0]);
    output(&bench, &["judge", "runs/latest"], 4);
    output(&bench, &RESUME, 0);
    output(&bench, &["judge", "runs/latest"], 0);
    let cell = bench.cells(1).remove(0);
    assert_eq!(cell["per_trial"]["throughput"].as_array().unwrap().len(), 2);
    assert_eq!(cell["per_trial"]["throughput"][0], before["per_trial"]["throughput"][1]);
    assert!(count(&cell, "mutual-exclusion") > count(&before, "mutual-exclusion"));
}

#[test]
fn a_capacity_search_completes_after_a_probe_that_ended_early_with_a_violation() {
    let bench = Bench::new(&scenario(&[
        "workloads: [lock-only: { keys: 1, hold: 40ms }]",
        "lock: { lease: 1ms, allow-short-lease: true }",
        "slo: { response: 1ms }",
        "gates: []",
    ]));
    let search = ["capacity", "scenario.yaml", "--probe", "2s"];
    output(&bench, &search, 0);
    let violated = |file: &PathBuf| fs::read_to_string(file).unwrap().contains("\"violated\"");
    cut_short(&bench, &saved(&bench, "result.json").into_iter().find(violated).unwrap());
    output(&bench, &["judge", "runs/latest"], 4);
    output(&bench, &[&search[..], &RESUME[2..]].concat(), 0);
    output(&bench, &["judge", "runs/latest"], 0);
    assert_eq!(bench.cells(1)[0]["verdict"], "violated");
}

#[test]
fn unreadable_trials_and_undecided_controls_are_repeated() {
    let (bench, _) = run(0, &["controls: true", "gates: []"]);
    let (controls, cells): (Vec<_>, Vec<_>) = saved(&bench, "result.json")
        .into_iter()
        .partition(|file| file.to_string_lossy().contains("control-"));
    edit(&bench, controls[0].to_str().unwrap(), |result| {
        result["findings"][0]["verdict"] = json!("unknown");
    });
    for file in [&cells[0], &cells[0].with_file_name("aftermath.json")] {
        fs::write(file, "{").unwrap();
    }
    let resumed = bench.command(&RESUME).ends();
    assert!(resumed.code == Some(0) && resumed.stderr.contains("repeating"), "{resumed:?}");
    assert_eq!(bench.run_json()["trusted"], true);
}
