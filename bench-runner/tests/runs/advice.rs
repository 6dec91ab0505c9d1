//! `run --advise` and `capacity --target` try remedies.
//!
//! Sleeps of the scenario set every rate and every miss, so a slow machine changes no effect.

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use test_servers::{PATIENCE, RedisServer, eventually};

use super::lifecycle::saved_runs::{edit, output, unpacked};
use crate::support::lists::exactly;
use crate::support::single::scenario;
use crate::support::{Bench, files, json};

fn experiment(bench: &Bench) -> Value {
    exactly(1, bench.run_json()["advice"].as_array().unwrap().clone()).remove(0)
}

/// The remedy of `experiment` that is only of this `kind`.
fn remedy<'e>(experiment: &'e Value, kind: &str) -> &'e Value {
    let mut remedies = experiment["remedies"].as_array().unwrap().iter();
    let found = remedies.find(|it| it["changes"][0]["kind"] == kind && it["changes"][1].is_null());
    found.unwrap_or_else(|| panic!("no {kind}: {experiment}"))
}

/// Runs `lockbench` with these `arguments` to its end, and returns its output on one line.
fn passes(bench: &Bench, arguments: &[&str]) -> String {
    let ended = bench.command(arguments).ends_within(10 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    ended.stdout.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn an_interrupted_experiment_resumes_and_finds_what_helps() {
    let bench = Bench::new(&scenario(&[
        "strategies: [redisson-fair-lock]",
        "workloads: [lock-only: { keys: 1, hold: 300ms }]",
        "lock: { lease: 1m, acquire-timeout: 1m }",
        "clients: { instances: 1, workers: 2 }",
        "measure: 2s",
    ]));
    let running = bench.run(&["--advise"]);
    let begun = bench.folder.path().join("runs/latest/advice/0/cells");
    eventually("the experiment begins", || begun.exists());
    running.signal(Signal::SIGINT);
    let ended = running.ends();
    assert!(ended.code != Some(0) && bench.run_json()["partial"] == true, "{ended:?}");

    let resume = ended.stdout.lines().find_map(|line| line.strip_prefix("Resume:")).unwrap();
    let ended = bench.shell(resume).ends_within(10 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");

    let experiment = experiment(&bench);
    let best = &experiment["remedies"][0];
    assert!(experiment["complete"] == true && best["effect"] == "helped", "{experiment}");
    assert_eq!(best["changes"][0]["settings"], json!({ "hold": "150ms" }));
    assert_ne!(remedy(&experiment, "more-workers")["effect"], "helped");
    assert_eq!(bench.cells(1)[0]["trials"], 1, "the trials of an experiment are its own");
}

#[test]
fn a_missed_slo_is_advised_afterwards_within_the_ceiling_and_with_the_same_arrivals() {
    let server = RedisServer::start(&[]);
    let ceiling = "ceiling: { operations: 200/s, connections: 20 }";
    let bench = Bench::new(&scenario(&[
        &format!("backends: {{ redis: {{ address: '{}', {ceiling} }} }}", server.url()),
        "strategies: [redis-lua: { retry: { fixed: 500ms } }]",
        "workloads: [lock-only: { keys: 1, hold: 100ms }]",
        "load: [constant: { rate: 20/s, arrivals: poisson }]",
        "clients: { instances: 1, workers: 8 }",
        "slo: { response: 50ms }",
        "gates: []",
    ]));
    let report = output(&bench, &["run", "scenario.yaml"], 0);
    assert!(bench.run_json()["advice"].is_null() && !report.contains("experiment"), "{report}");

    let advise = report.lines().find_map(|line| line.strip_prefix("Advice:")).unwrap();
    let ended = bench.shell(advise).ends_within(10 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(server.keys(), [] as [String; 0]);

    let experiment = experiment(&bench);
    let polling = remedy(&experiment, "shorter-retry");
    assert_eq!(polling["reason"], "it would exceed the ceiling of an external server");
    assert_eq!((&polling["effect"], &polling["trials"]), (&json!("not-tried"), &json!(0)));

    let saved = files(&bench.latest().join("advice/0"));
    let first_round = saved.iter().filter(|file| file.ends_with("1/trial.json"));
    let arrivals: Vec<_> = first_round.map(|file| json(file)["scheduled"].clone()).collect();
    assert!(arrivals.len() > 2 && !arrivals[0].is_null(), "{arrivals:?}");
    assert!(arrivals.iter().all(|it| *it == arrivals[0]), "{arrivals:?}");
}

#[test]
fn a_rule_of_stop_on_ends_the_experiment_and_leaves_the_run_complete() {
    // Only with a longer timeout do requests wait for as long as the rule needs.
    let bench = Bench::new(&scenario(&[
        "workloads: [lock-only: { keys: 1, hold: 2s }]",
        "load: [constant: { rate: 20/s }]",
        "clients: { instances: 1, workers: 128 }",
        "lock: { lease: 1m, acquire-timeout: 50ms }",
        "slo: { response: 10s }",
        "stop-on: [p50 > 1500ms for 1s]",
        "measure: 7s",
        "gates: []",
    ]));
    let report = passes(&bench, &["run", "scenario.yaml", "--advise"]);
    assert!(report.contains("`p50 > 1500ms for 1s` ended the trial of a remedy"), "{report}");
    assert!(bench.run_json()["partial"] == false && experiment(&bench)["complete"] == false);
}

#[test]
fn a_target_that_sizing_cannot_reach_gets_an_experiment() {
    let bench = Bench::new(&scenario(&[
        "workloads: [lock-only: { keys: 1000, hold: 60ms }]",
        "slo: { response: 50ms, percentile: p50 }",
        "gates: []",
    ]));
    let report =
        passes(&bench, &["capacity", "scenario.yaml", "--target", "20/s", "--probe", "400ms"]);
    assert!(report.to_lowercase().contains("in an experiment at the target load"), "{report}");

    let experiment = experiment(&bench);
    assert!(experiment["unchanged"] == 0.0 && experiment["complete"] == true, "{experiment}");
    assert!(remedy(&experiment, "less-work")["trials"].as_u64() > Some(0), "{experiment}");
}

#[test]
fn a_saved_experiment_is_judged_again_with_the_same_effects() {
    let bench = unpacked("advised-run");
    let advice = || json(&bench.folder.path().join("advised/run.json"))["advice"].clone();
    let saved = advice();
    assert_eq!(remedy(&saved[0], "segments")["effect"], "helped");

    edit(&bench, "advised/run.json", |run| run["advice"] = json!([]));
    let report = passes(&bench, &["judge", "advised"]);
    assert_eq!(advice(), saved);
    assert!(
        report.contains("`segments: 4` in seckill raised the share served in time"),
        "{report}"
    );
}

mod slow {
    use super::*;

    /// Asserts that each of these `kinds` of remedy helps the scenario with these `lines`.
    fn assert_helps(lines: &[&str], kinds: &[&str]) {
        let bench = Bench::new(&scenario(&[lines, &["gates: []"]].concat()));
        passes(&bench, &["run", "scenario.yaml", "--advise"]);
        let experiment = experiment(&bench);
        assert_ne!(kinds.len(), 0);
        for kind in kinds {
            assert_eq!(remedy(&experiment, kind)["effect"], "helped", "{experiment}");
        }
    }

    #[test]
    fn a_cache_is_helped_by_stale_values_and_a_longer_ttl() {
        let lines = [
            "workloads: [cache-rebuild: { expire-after: 5s, rebuild: 2s }]",
            "load: [constant: { rate: 100/s }]",
            "clients: { instances: 2, workers: 100 }",
            "lock: { lease: 1m, acquire-timeout: 1m }",
            "slo: { response: 500ms }",
            "measure: 6s",
        ];
        assert_helps(&lines, &["stale-values", "longer-ttl"]);
    }

    #[test]
    fn entries_that_expire_together_are_helped_by_jitter() {
        let lines = [
            "workloads: [cache-rebuild: { keys: 40, expire-after: 1h, rebuild: 300ms, others: stale, \
             start: preloaded }]",
            "load: [constant: { rate: 100/s }]",
            "clients: { instances: 1, workers: 4 }",
            "lock: { lease: 1m }",
            "slo: { response: 1s }",
            "measure: 10s",
        ];
        assert_helps(&lines, &["ttl-jitter"]);
    }

    #[test]
    fn a_flooded_limiter_is_helped_by_one_script() {
        let lines = [
            "workloads: [rate-limit: { limit: 1000, window: 1s, work: 100ms }]",
            "load: [constant: { rate: 40/s }]",
            "clients: { instances: 2, workers: 16 }",
            "lock: { lease: 1m }",
            "slo: { response: 1s }",
            "measure: 2s",
        ];
        assert_helps(&lines, &["atomic-script"]);
    }

    #[test]
    fn a_job_behind_a_dead_node_is_helped_by_a_shorter_or_a_renewed_lease() {
        let lines = [
            "strategies: [redisson-lock]",
            "workloads: [scheduled-job: { every: 2s, skew: 10ms, work: 500ms, marker: false }]",
            "faults: [kill-client: { at: 100ms, point: after-grant }]",
            "clients: { instances: 2, workers: 1 }",
            "lock: { lease: 1m }",
            "measure: 8s",
        ];
        assert_helps(&lines, &["shorter-lease", "renewal"]);
    }

    #[test]
    fn a_short_job_is_helped_by_a_minimum_hold() {
        let lines = [
            "workloads: [scheduled-job: { every: 1h, skew: 1s, marker: false }]",
            "clients: { instances: 3, workers: 1 }",
            "lock: { lease: 1m }",
            "measure: 6s",
        ];
        assert_helps(&lines, &["minimum-hold"]);
    }
}
