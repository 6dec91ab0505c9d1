//! Gates that compare a run with a baseline: one of its own variants, or a saved run.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::runs::lifecycle::saved_runs::{edit, fourth_release};
use crate::support::Bench;

/// Two variants, of which the second holds each lock for `hold`.
fn scenario(hold: &str, gates: &str) -> String {
    format!(
        "name: versus
strategies: [redis-lua]
workloads:
  - lock-only: {{ keys: 1, pick: uniform, hold: 1ms }}
variants:
  base: {{}}
  new: {{ workloads: [ {{ lock-only: {{ keys: 1, pick: uniform, hold: {hold} }} }} ] }}
clients: {{ agents: 1, instances: 1, workers: 6 }}
lock: {{ lease: 2s, patience: 200ms }}
warmup: 0ms
measure: 500ms
controls: false
gates: {gates}
"
    )
}

const AGAINST_BASE: &str = "[ { versus: { variant: base }, throughput: -50% } ]";

/// A saved run of two variants, whose gates passed, as `runs/latest`.
fn saved_comparison() -> Bench {
    let bench = fourth_release();
    fs::create_dir(bench.folder.path().join("runs")).unwrap();
    std::os::unix::fs::symlink("../gate", bench.folder.path().join("runs/latest")).unwrap();
    bench
}

fn trials(run: &Value) -> Vec<u64> {
    run["cells"].as_array().unwrap().iter().map(|cell| cell["trials"].as_u64().unwrap()).collect()
}

/// The rule and the outcome of each gate that the scenario states.
fn gates(run: &Value) -> Vec<(&str, &str)> {
    let gates = run["gates"].as_array().unwrap().iter().filter(|gate| gate["added"] != true);
    gates.map(|gate| (gate["rule"].as_str().unwrap(), gate["outcome"].as_str().unwrap())).collect()
}

fn change(run: &Path, change: impl Fn(&mut Value)) {
    let path = run.join("run.json");
    let mut result: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    change(&mut result);
    fs::write(&path, result.to_string()).unwrap();
}

#[test]
fn a_regression_fails_in_the_run_and_offline() {
    let bench = Bench::new(&scenario("30ms", AGAINST_BASE));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let run = bench.run_json();
    let expected = [
        ("violations versus variant base", "pass"),
        ("throughput -50% versus variant base", "fail"),
    ];
    assert_eq!(gates(&run), expected);
    assert!(run["changes"][0]["interval"][1].as_f64().unwrap() < 0.5, "{}", run["changes"]);

    for command in ["gate", "judge"] {
        let offline = bench.command(&[command, "runs/latest"]).ends();
        assert_eq!(offline.code, Some(1), "{offline:?}");
        assert!(offline.stdout.contains("--variants base,new"), "{offline:?}");
    }
    assert_eq!(gates(&bench.run_json()), expected);
    assert_eq!(bench.run_json()["changes"], run["changes"]);

    let command = run["gates"][1]["details"][0]["command"].as_str().unwrap();
    let words: Vec<&str> = command.split(' ').skip(1).collect();
    let shown = bench.command(&words).ends();
    assert!(shown.code == Some(1) && shown.stdout.contains("WORSE"), "{command}: {shown:?}");
}

#[test]
fn an_undecided_rule_gets_trials_until_its_budget_ends_or_a_gate_fails() {
    let rules = "[throughput -50% versus variant base, throughput < 1000000/s]";
    let text = scenario("1ms", rules).replace("500ms", "200ms");
    let bench = Bench::new(&format!("{text}budget: 0s\nstrict: true"));
    bench.run(&[]).ends();
    let run = bench.run_json();
    let before = trials(&run)[1];
    let set_throughput = |cell: usize, trial: u64, rate: f64| {
        let id = run["cells"][cell]["id"].as_str().unwrap();
        edit(&bench, &format!("runs/latest/cells/{id}/{trial}/result.json"), |result| {
            result["figures"]["throughput"] = json!(rate);
        });
    };
    set_throughput(1, 1, 1e8);
    set_throughput(1, 2, 1e-2);
    // Any round outlasts this budget.
    fs::write(bench.folder.path().join("scenario.yaml"), text + "budget: 1ms\nstrict: true")
        .unwrap();
    // Each resume keeps the further trials, and has the budget again.
    for more in 1..=2 {
        let ended = bench.run(&["--resume", "runs/latest"]).ends();
        assert_eq!(ended.code, Some(1), "{ended:?}");
        let run = bench.run_json();
        assert_eq!(trials(&run), [before + more; 2]);
        assert_eq!(
            (gates(&run)[0].1, &run["changes"][0]["ruling"]),
            ("no-data", &json!("undecided"))
        );
        assert!(run["gates"].to_string().contains("cannot be excluded"), "{}", run["gates"]);
    }

    // Once another gate has failed, no trial can change the exit code.
    for trial in 3..=before + 2 {
        set_throughput(0, trial, 1e7);
        set_throughput(1, trial, 1e7);
    }
    let ended = bench.run(&["--resume", "runs/latest"]).ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let run = bench.run_json();
    assert_eq!(trials(&run), [before + 2; 2]);
    assert_eq!((gates(&run)[1].1, &run["changes"][0]["ruling"]), ("fail", &json!("undecided")));
    assert!(!ended.stderr.contains("a rule is undecided"), "{ended:?}");
}

#[test]
fn only_the_rule_that_a_block_adds_is_skipped_without_contention() {
    let rules = "[{ versus: { variant: base }, served: -99% }, violations versus variant base where fault == none, { versus: { variant: base }, where: load == closed }]";
    let text = scenario("1ms", rules).replace("keys: 1, pick: uniform", "pick: own");
    let bench = Bench::new(&text.replace("measure: 500ms", "operations: 20"));
    let ended = bench.run(&[]).ends();
    assert!(ended.stdout.contains("Gates: 1 of 4 passed, 1 skipped"), "{ended:?}");
    let answer = ended.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(answer.contains("`violations versus variant base` was skipped"), "{answer}");
    let outcomes: Vec<_> = gates(&bench.run_json()).iter().map(|gate| gate.1.to_owned()).collect();
    assert_eq!(outcomes, ["pass", "pass", "no-data", "no-data"]);
    let junit = bench.command(&["report", "runs/latest", "--format", "junit"]).ends();
    assert!(junit.stdout.contains(r#"type="skipped""#), "{junit:?}");
}

#[test]
fn a_saved_run_is_a_base_on_the_same_machine_only() {
    let bench = Bench::new(&scenario("1ms", "[]"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let base = bench.latest();
    let base = base.to_str().unwrap();

    let rules = format!("[ {{ versus: {{ baseline: {base} }}, throughput: -50% }} ]");
    fs::write(bench.folder.path().join("scenario.yaml"), scenario("1ms", &rules)).unwrap();
    // The base ran three trials and this run five, so the scenarios differ.
    assert_eq!(bench.run(&[]).ends().code, Some(1));
    let words = bench.run_json()["gates"][0]["details"][0]["measured"].to_string();
    assert!(words.contains("scenario.trials: 3 in the base, 5"), "{words}");

    let run = bench.latest();
    let same = run.to_str().unwrap();
    let itself = bench.command(&["gate", same, "--baseline", "runs/latest"]).ends();
    assert_eq!(itself.code, Some(1), "{itself:?}");
    assert!(itself.stdout.contains("runs/latest is the current run"), "{itself:?}");

    let elsewhere = bench.folder.path().join("elsewhere");
    fs::create_dir(&elsewhere).unwrap();
    for file in ["plan.json", "run.json"] {
        fs::copy(run.join(file), elsewhere.join(file)).unwrap();
    }
    change(&elsewhere, |run| run["run"] = json!("another"));
    let offline = bench.command(&["gate", same, "--baseline", elsewhere.to_str().unwrap()]).ends();
    assert_eq!(offline.code, Some(0), "{offline:?}");

    change(&elsewhere, |run| run["environment"]["cpu_count"] = json!(96));
    let refused = bench.command(&["gate", same, "--baseline", elsewhere.to_str().unwrap()]).ends();
    assert_eq!(refused.code, Some(1), "{refused:?}");
    assert!(refused.stdout.contains("environment.cpu_count: 96 in the base"), "{refused:?}");

    for hostile in ["", "{", "{\"format\": 1}", "{\"format\": NaN}"] {
        fs::write(elsewhere.join("run.json"), hostile).unwrap();
        let ended =
            bench.command(&["gate", same, "--baseline", elsewhere.to_str().unwrap()]).ends();
        assert_eq!(ended.code, Some(2), "{hostile}: {ended:?}");
    }

    fs::remove_dir_all(base).unwrap();
    let nowhere = bench.run(&[]).ends();
    assert_eq!(nowhere.code, Some(2), "{nowhere:?}");
    assert!(nowhere.stderr.contains("cannot be read"), "{nowhere:?}");
}

#[test]
fn extra_violation_fails_and_too_few_samples_give_no_data() {
    let bench = Bench::new(&scenario("1ms", AGAINST_BASE));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let run = bench.latest();
    let saved = fs::read(run.join("run.json")).unwrap();
    let gate = |change_it: &dyn Fn(&mut Value)| {
        fs::write(run.join("run.json"), &saved).unwrap();
        change(&run, change_it);
        bench.command(&["gate", "runs/latest"]).ends()
    };
    let violated = gate(&|run| {
        run["cells"][1]["violations"]["mutual-exclusion"]["count"] = json!(1);
    });
    assert_eq!(violated.code, Some(1), "{violated:?}");
    assert!(violated.stdout.contains("mutual-exclusion 0 -> 1"), "{violated:?}");

    let one_trial = gate(&|run| run["cells"][1]["per_trial"]["throughput"] = json!([100.0]));
    let no_sample = gate(&|run| run["cells"][1]["per_trial"]["throughput"] = json!([]));
    let unmeasured = gate(&|run| run["cells"][1]["per_trial"] = json!({}));
    let unplanned = gate(&|run| run["scenario"] = json!({}));
    for ended in [one_trial, no_sample, unmeasured, unplanned] {
        assert_eq!(ended.code, Some(1), "{ended:?}");
        assert!(ended.stdout.contains("no data"), "{ended:?}");
    }
}

#[test]
fn untrusted_run_or_damaged_plan_never_passes() {
    let bench = saved_comparison();
    let run = bench.latest();
    let gate = || bench.command(&["gate", "runs/latest"]).ends();
    assert_eq!(gate().code, Some(0));
    change(&run, |run| run["trusted"] = json!(false));
    let untrusted = gate();
    assert_eq!(untrusted.code, Some(3), "{untrusted:?}");

    change(&run, |run| run["trusted"] = json!(true));
    let plan: Value = serde_json::from_slice(&fs::read(run.join("plan.json")).unwrap()).unwrap();
    for damaged in [json!("violations == 0"), json!([0]), Value::Null] {
        let plan = json!({ "trials": plan["trials"], "cells": plan["cells"], "controls": [], "gates": damaged });
        fs::write(run.join("plan.json"), plan.to_string()).unwrap();
        for command in ["gate", "judge"] {
            let ended = bench.command(&[command, "runs/latest"]).ends();
            assert_eq!(ended.code, Some(2), "{command}, {damaged}: {ended:?}");
            assert!(ended.stderr.contains("plan.json"), "{ended:?}");
        }
    }
}

#[test]
fn gate_command_rejects_a_run_without_gates() {
    let bench = fourth_release();
    let ended = bench.command(&["gate", "finished"]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("has no gates"), "{ended:?}");
}

mod slow {
    use super::*;

    #[test]
    fn equal_variants_pass_without_further_trials() {
        let bench = Bench::new(&scenario("1ms", AGAINST_BASE));
        let ended = bench.run(&[]).ends();
        assert_eq!(ended.code, Some(0), "{ended:?}");
        assert_eq!(trials(&bench.run_json()), [5, 5]);
    }
}
