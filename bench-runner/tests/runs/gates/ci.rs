//! The gate of a CI job: the script, its exit code, its reports, and the scenario that comes with it.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::support::Bench;

const SCENARIO: &str = "name: ci
strategies: [redis-lua]
workloads: [ lock-only: { keys: 1, pick: uniform, hold: 1ms } ]
clients: { agents: 1, instances: 1, workers: 2 }
warmup: 0ms
operations: 50
trials: 1
controls: false
";

pub(super) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_owned()
}

fn gate(bench: &Bench, arguments: &[&str]) -> Output {
    gate_of("", bench, arguments)
}

fn gate_of(command: &str, bench: &Bench, arguments: &[&str]) -> Output {
    Command::new(root().join("scripts/gate.sh"))
        .env_remove("OUT")
        .env("LOCKBENCH_COMMAND", command)
        .envs([crate::support::ENGLISH])
        .args(arguments)
        .current_dir(bench.folder.path())
        .env("LOCKBENCH", env!("CARGO_BIN_EXE_lockbench"))
        .env("XDG_CACHE_HOME", bench.folder.path().join("cache"))
        .env("GITHUB_STEP_SUMMARY", bench.folder.path().join("summary"))
        .output()
        .unwrap()
}

#[test]
fn gate_script_sets_the_exit_code_and_writes_every_report() {
    for (rule, code, failures) in [("violations == 0", 0, 0), ("throughput >= 1000000000", 1, 1)] {
        let bench = Bench::new(&format!("{SCENARIO}gates: [ {rule} ]\n"));
        let ended = gate(&bench, &["scenario.yaml", "--quiet"]);
        assert_eq!(ended.status.code(), Some(code), "{ended:?}");
        let report = |name: &str| fs::read_to_string(bench.folder.path().join(name)).unwrap();
        let junit = report("runs/report.xml");
        assert!(junit.contains(&format!("failures=\"{failures}\" errors=\"0\"")), "{junit}");
        assert!(report("runs/report.prom").contains("# TYPE lockbench_run_info gauge\n"));
        assert!(report("runs/report.html").contains("</html>"));
        assert_eq!(report("summary"), report("runs/report.md"));
    }
}

#[test]
fn gate_script_runs_an_audit() {
    let bench = Bench::new("name: ci\nstrategies: [redis-set-nx]");
    assert_eq!(bench.command(&["audit", "scenario.yaml", "--needs"]).ends().stdout, "redis\n");
    let ended = gate_of("audit", &bench, &["scenario.yaml", "--only", "release.late"]);
    assert_eq!(ended.status.code(), Some(1), "{ended:?}");
    let summary = fs::read_to_string(bench.folder.path().join("summary")).unwrap();
    assert!(summary.contains("1 defect found: unsafe"), "{summary}");
}

/// `gh` is a function that lists `$IDS`, or prints its request.
#[test]
fn the_action_keeps_one_comment() {
    let gh = r#"gh() { if [ "$2" = --paginate ]; then echo "$IDS"; else echo "$4 $5"; cat "${7#body=@}"; fi; }"#;
    let bench = Bench::new(SCENARIO);
    let comment = |ids: &str| {
        let done = Command::new("bash")
            .args(["-c", &format!(r#"{gh}; export -f gh; "$0" a/b 7 'gate -->' runs/report.md"#)])
            .arg(root().join("scripts/comment.sh"))
            .env("IDS", ids)
            .current_dir(bench.folder.path())
            .output()
            .unwrap();
        assert!(done.status.success(), "{done:?}");
        String::from_utf8(done.stdout).unwrap()
    };
    let mark = "<!-- lockbench gate____ -->";
    let first = comment("");
    assert!(
        first.starts_with(&format!("POST repos/a/b/issues/7/comments\n{mark}\nFailed")),
        "{first}"
    );

    assert_eq!(gate(&bench, &["scenario.yaml"]).status.code(), Some(0));
    let report = fs::read_to_string(bench.folder.path().join("runs/report.md")).unwrap();
    assert_eq!(comment("41\n52"), format!("PATCH repos/a/b/issues/comments/41\n{mark}\n{report}"));
}

#[test]
fn failed_start_leaves_no_stale_report() {
    let bench = Bench::new(SCENARIO);
    let none = gate(&bench, &["nowhere.yaml"]);
    assert_eq!(none.status.code(), Some(2), "{none:?}");
    assert!(!bench.folder.path().join("runs/report.xml").exists());
    assert_eq!(gate(&bench, &["scenario.yaml"]).status.code(), Some(0));
    assert!(bench.folder.path().join("runs/report.xml").exists());
    fs::write(bench.folder.path().join("scenario.yaml"), "name: 1").unwrap();
    assert_eq!(gate(&bench, &["scenario.yaml"]).status.code(), Some(2));
    assert!(!bench.folder.path().join("runs/report.xml").exists());
}

#[test]
fn resumed_run_is_reported() {
    let bench = Bench::new(SCENARIO);
    assert_eq!(gate(&bench, &["scenario.yaml"]).status.code(), Some(0));
    fs::remove_file(bench.folder.path().join("summary")).unwrap();
    let resumed = gate(&bench, &["scenario.yaml", "--resume", "runs/latest"]);
    assert_eq!(resumed.status.code(), Some(0), "{resumed:?}");
    assert!(bench.folder.path().join("summary").exists());
}

#[test]
fn gate_rejects_the_plan_of_another_run() {
    let rule = |rule: &str| Bench::new(&format!("{SCENARIO}gates: [ {rule} ]\n"));
    let strict = rule("throughput >= 1000000000");
    let lax = rule("throughput >= 0/s");
    let code = |bench: &Bench| bench.run(&["--quiet"]).ends().code;
    assert_eq!((code(&strict), code(&lax)), (Some(1), Some(0)));
    fs::copy(lax.latest().join("plan.json"), strict.latest().join("plan.json")).unwrap();
    let mixed = strict.command(&["gate", "runs/latest"]).ends();
    assert_eq!(mixed.code, Some(2), "{mixed:?}");
    assert!(mixed.stderr.contains("belong to different runs"), "{mixed:?}");
}

#[test]
fn ci_scenario_takes_under_five_minutes_with_its_whole_budget() {
    let bench = Bench::new(&fs::read_to_string(root().join("scenarios/ci.yaml")).unwrap());
    let ended = bench.command(&["plan", "scenario.yaml", "--format", "json"]).ends();
    let plan: serde_json::Value = serde_json::from_str(&ended.stdout).unwrap();
    let seconds = |key: &str| {
        let duration = &plan[key];
        duration["secs"].as_f64().unwrap() + duration["nanos"].as_f64().unwrap() / 1e9
    };
    let trials = plan["trials"].as_f64().unwrap();
    let cells = plan["cells"].as_array().unwrap().len() as f64;
    let controls = plan["controls"].as_array().unwrap().len() as f64;
    assert!(trials >= 5.0, "{trials} trials can show nothing");
    // Allow half a second of overhead per trial, half a minute for servers and reports, and a
    // minute for the audit.
    let each = seconds("warmup") + seconds("measure") + 0.5;
    assert_eq!(plan["effective"]["budget"], "45s");
    // The last round of further trials may begin just before the budget ends.
    let whole = cells * (trials + 1.0) * each + 45.0 + controls * 1.5 + 30.0 + 60.0;
    assert!(whole < 300.0, "{whole} s");
}
