//! `lockbench compare` on two runs and on two variants.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::runs::lifecycle::saved_runs::fourth_release;
use crate::support::Bench;
use crate::support::lists::exactly;

const SCENARIO: &str = "name: compare
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 1, pick: uniform, hold: 1ms }
variants:
  base: {}
  slow: { workloads: [ { lock-only: { keys: 1, pick: uniform, hold: 20ms } } ] }
clients: { agents: 1, instances: 1, workers: 6 }
lock: { lease: 2s, patience: 200ms }
warmup: 0ms
measure: 1s
trials: 5
controls: false
gates: []
";

/// Copies `run` to `to`, with `change` applied to its run.json.
fn changed(run: &Path, to: &Path, change: impl Fn(&mut Value)) -> PathBuf {
    fs::create_dir(to).unwrap();
    fs::copy(run.join("plan.json"), to.join("plan.json")).unwrap();
    let mut result: Value =
        serde_json::from_slice(&fs::read(run.join("run.json")).unwrap()).unwrap();
    change(&mut result);
    fs::write(to.join("run.json"), result.to_string()).unwrap();
    to.to_owned()
}

#[test]
fn regressions_are_detected_and_incomparable_runs_are_rejected() {
    let bench = Bench::new(SCENARIO);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.latest();
    let compare = |arguments: &[&str]| bench.command(&[&["compare"], arguments].concat()).ends();
    let at = |path: &Path| path.to_str().unwrap().to_owned();

    let slower = compare(&[&at(&run), "--variants", "base,slow", "--format", "json"]);
    assert_eq!(slower.code, Some(1), "{slower:?}");
    let comparison: Value = serde_json::from_str(&slower.stdout).unwrap();
    let throughput = &comparison["cells"][0]["figures"][0];
    assert_eq!(throughput["figure"], "throughput");
    assert_eq!(throughput["outcome"], "worse", "{throughput:#}");
    assert!(throughput["ratio"].as_f64().unwrap() < 0.7, "{throughput:#}");

    let faster = compare(&[&at(&run), "--variants", "slow,base"]);
    let p = throughput["p_adjusted"].as_f64().unwrap();
    let result = if p < 0.001 { "better (p <0.001)".into() } else { format!("better (p {p:.3})") };
    let row = faster.stdout.lines().find(|line| line.starts_with("throughput ")).unwrap();
    assert!(row.ends_with(&result), "{faster:?}");
    assert!(!faster.stdout.contains("WORSE"), "{faster:?}");

    let same = compare(&[&at(&run), &at(&run), "--format", "json"]);
    let comparison: Value = serde_json::from_str(&same.stdout).unwrap();
    for cell in exactly(2, comparison["cells"].as_array().unwrap()) {
        for figure in ["throughput", "response.p50", "cost.commands"] {
            let figures = cell["figures"].as_array().unwrap();
            let found = figures.iter().find(|change| change["figure"] == figure).unwrap();
            assert_eq!(found["outcome"], "same", "{cell:#}");
        }
    }

    let folder = tempfile::tempdir().unwrap();
    let other = changed(&run, &folder.path().join("other"), |run| {
        run["environment"]["cpu_count"] = json!(96);
        run["scenario"]["measure"] = json!("9s");
    });
    let refused = compare(&[&at(&run), &at(&other)]);
    assert_eq!((refused.code, refused.stdout.as_str()), (Some(2), ""), "{refused:?}");
    for difference in ["environment.cpu_count: ", "scenario.measure: \"1s\"", "--anyway"] {
        assert!(refused.stderr.contains(difference), "{difference}: {refused:?}");
    }

    let anyway = compare(&[&at(&run), &at(&other), "--anyway"]);
    assert_eq!(anyway.code, Some(1), "what is not alike is no success: {anyway:?}");
    let line = anyway.stdout.lines().nth(1).unwrap();
    assert!(
        line.starts_with("not comparable: environment.cpu_count"),
        "differences come first: {line}"
    );

    // The repeated run equals itself, and three values are too few to show a change point.
    let this = at(&run);
    let that = at(&other);
    let series = [this.as_str(), &this, &that];
    let trend = bench.command(&[&["trend", "throughput"], &series[..]].concat()).ends();
    assert_eq!(trend.code, Some(0), "{trend:?}");
    assert!(trend.stdout.contains("too few values to detect a change"), "{trend:?}");
    assert!(trend.stdout.contains("environment.cpu_count"), "{trend:?}");

    let picture = [&["trend", "response.p99", "--format", "svg"], &series[..]].concat();
    assert!(bench.command(&picture).ends().stdout.starts_with("<svg "));

    let unknown = bench.command(&[&["trend", "thruoghput"], &series[..]].concat()).ends();
    assert_eq!(unknown.code, Some(2), "{unknown:?}");
    assert!(unknown.stderr.contains("did you mean `throughput`?"), "{unknown:?}");

    let untrusted =
        changed(&run, &folder.path().join("untrusted"), |run| run["trusted"] = json!(false));
    let ended = compare(&[&at(&run), &at(&untrusted)]);
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stdout.contains("DO NOT TRUST"), "{ended:?}");
}

#[test]
fn difference_between_two_runs_is_marked_as_possible_host_noise() {
    let bench = fourth_release();
    let folder = tempfile::tempdir().unwrap();
    let measured = |name: &str, throughput: [f64; 5]| {
        let run = changed(&bench.folder.path().join("gate"), &folder.path().join(name), |run| {
            run["run"] = json!(name);
            run["cells"].as_array_mut().unwrap().truncate(1);
            run["cells"][0]["per_trial"] = json!({ "throughput": throughput });
        });
        run.to_str().unwrap().to_owned()
    };
    let calm = measured("calm", [500.0, 505.0, 495.0, 510.0, 490.0]);
    let busy = measured("busy", [400.0, 405.0, 395.0, 410.0, 390.0]);

    let slower = bench.command(&["compare", &calm, &busy]).ends();
    assert_eq!(slower.code, Some(1), "it may be worse: {slower:?}");
    assert!(slower.stdout.contains("worse?") && !slower.stdout.contains("WORSE"), "{slower:?}");
    assert!(slower.stdout.contains("the host may be the cause"), "{slower:?}");
    let faster = bench.command(&["compare", &busy, &calm]).ends();
    assert_eq!(faster.code, Some(0), "nothing looks worse: {faster:?}");
    assert!(faster.stdout.contains("better?") && !faster.stdout.contains("better ("), "{faster:?}");
}

#[test]
fn damaged_or_hostile_input_is_an_error_and_never_passes() {
    let bench = Bench::new(SCENARIO);
    let folder = tempfile::tempdir().unwrap();
    let run = folder.path().join("run");
    fs::create_dir(&run).unwrap();
    fs::write(run.join("plan.json"), "{}").unwrap();
    for hostile in ["", "{", "null", "{\"format\": 1}", "[[[[", "{\"format\": NaN}"] {
        fs::write(run.join("run.json"), hostile).unwrap();
        let ended =
            bench.command(&["compare", run.to_str().unwrap(), run.to_str().unwrap()]).ends();
        assert_eq!(ended.code, Some(2), "{hostile}: {ended:?}");
        assert!(ended.stderr.contains("run"), "{hostile}: {ended:?}");
    }
    let nowhere = bench.command(&["compare", "/nowhere", "/nowhere"]).ends();
    assert_eq!(nowhere.code, Some(2), "{nowhere:?}");
    assert!(nowhere.stderr.contains("/nowhere"), "{nowhere:?}");
}

#[test]
fn a_filtered_run_starts_only_its_servers_and_compares_with_the_whole() {
    let bench = Bench::new(&crate::support::single::scenario(&[
        "strategies: [redis-lua, redlock]",
        "gates: []",
    ]));
    let servers = |flags: &[&str]| {
        assert_eq!(bench.run(flags).ends().code, Some(0));
        let run = bench.run_json();
        (
            bench.latest(),
            run["environment"]["servers"].as_object().unwrap().keys().cloned().collect::<Vec<_>>(),
        )
    };
    let (whole, all) = servers(&[]);
    let (part, some) = servers(&["--only", "redis-lua.*"]);
    assert!(all.contains(&"redis-quorum-1".to_owned()), "{all:?}");
    assert_eq!(some, ["redis", "witness"]);
    let compared =
        bench.command(&["compare", whole.to_str().unwrap(), part.to_str().unwrap()]).ends();
    assert!(
        compared.code != Some(2) && !compared.stdout.contains("environment.servers"),
        "{compared:?}"
    );
}
