//! Trials that run side by side give the results of those that run in turn.

use std::ops::Range;
use std::process::Command;

use itertools::Itertools as _;
use nix::sched::sched_getcpu;
use nix::sys::signal::Signal;
use serde_json::{Value, json};
use test_servers::{PATIENCE, RedisServer, within};

use super::endings::on_filling_disk;
use crate::runs::drivers::cached;
use crate::support::lists::non_empty;
use crate::support::metrics::{announced, get, value};
use crate::support::single::scenario;
use crate::support::{Bench, alive, files, json, most_lanes};

/// Two locks, of which only the second keeps a paused holder from writing, with two trials each.
fn matrix(more: &[&str]) -> Bench {
    Bench::new(&matrix_text(more))
}

fn matrix_text(more: &[&str]) -> String {
    let lines = [
        "strategies: [redis-lua-fenced]",
        "workloads: [seckill: { items: 1, stock: 100000, work: 20ms }]",
        "guards: [none, fence]",
        "clients: { agents: 2, instances: 2, workers: 1 }",
        "lock: { lease: 1s, acquire-timeout: 1m }",
        "faults: [pause-client: { at: 0ms, for: 3s, point: before-write }]",
        "operations: 10",
        "measure: 2m",
        "trials: 2",
        "gates: []",
    ];
    scenario(&[&lines, more].concat())
}

/// The facts of the saved trials.
fn trials(bench: &Bench) -> Vec<Value> {
    let saved = files(&bench.latest().join("cells")).into_iter();
    saved.filter(|file| file.ends_with("trial.json")).map(|file| json(&file)).collect()
}

fn any_overlap(trials: &[Value]) -> bool {
    let window = |trial: &Value| -> Range<u64> {
        trial["window_start"].as_u64().unwrap()..trial["window_end"].as_u64().unwrap()
    };
    let windows = non_empty(trials).into_iter().map(window).sorted_by_key(|window| window.start);
    windows.tuple_windows().any(|(earlier, later)| later.start < earlier.end)
}

/// Whether each cell had damaged data, with the number of its trials.
fn outcomes(bench: &Bench) -> Vec<Value> {
    let outcome = |cell: &Value| json!([cell["guard"], cell["damage"] != 0, cell["trials"]]);
    bench.cells(2).iter().map(outcome).collect()
}

fn expected() -> [Value; 2] {
    [json!(["none", true, 2]), json!(["fence", false, 2])]
}

#[test]
fn a_fault_matrix_has_the_same_results_in_lanes_and_leaves_no_server() {
    for jobs in [1, 4] {
        let bench = matrix(&[]);
        let ended = bench.in_lanes(jobs, &["run", "scenario.yaml"]).ends_within(5 * PATIENCE);
        assert_eq!((ended.code, most_lanes(&ended)), (Some(0), jobs), "{ended:?}");
        assert_eq!(outcomes(&bench), expected());

        let pids = ended.stderr.lines().filter(|line| line.contains("server process started"));
        let pids = pids.map(|line| line.split("pid=").nth(1).unwrap().split(' ').next().unwrap());
        let pids = pids.map(|pid| pid.parse().unwrap()).collect_vec();
        assert!(pids.len() >= 2 * jobs && !pids.iter().any(|pid| alive(*pid)), "{pids:?}");
    }
}

#[test]
fn a_run_that_is_stopped_in_several_lanes_is_resumed_in_one() {
    for (signal, code) in [(Signal::SIGINT, Some(130)), (Signal::SIGKILL, None)] {
        let bench = matrix(&[]);
        let running = bench.in_lanes(4, &["run", "scenario.yaml"]);
        within(PATIENCE, "two trials have agents", || running.agents().len() > 2);
        let children = running.children();
        running.signal(signal);
        assert_eq!(running.ends().code, code);
        within(PATIENCE, "all end", || !children.iter().any(|(pid, _)| alive(*pid)));
        assert_eq!(bench.run_json()["partial"], true);

        let ended = bench.run(&["--resume", "runs/latest"]).ends_within(5 * PATIENCE);
        assert_eq!((ended.code, outcomes(&bench)), (Some(0), expected().into()), "{ended:?}");
    }
}

#[test]
fn a_resumed_run_counts_the_violations_of_its_saved_trials() {
    let bench = Bench::new(
        &matrix_text(&[]).replace("[none, fence]", "[none]").replace("trials: 2", "trials: 99"),
    );
    let violations = || {
        let (_, page) = get(announced(&bench), "/metrics");
        (
            value(&page, "lockbench_progress_trial"),
            value(&page, "lockbench_progress_violations_total"),
        )
    };
    let watch = ["--metrics-address", "127.0.0.1:0"];

    let running = bench.run(&watch);
    within(5 * PATIENCE, "a trial has a violation", || violations().1 > Some(0.0));
    let (_, saved) = violations();
    running.signal(Signal::SIGINT);
    assert_eq!(running.ends().code, Some(130));

    let running = bench.run(&[&watch[..], &["--resume", "runs/latest"]].concat());
    within(PATIENCE, "the second trial begins", || violations().0 > Some(1.0));
    assert!(violations().1 >= saved, "{:?}, after {saved:?}", violations());
    running.signal(Signal::SIGINT);
    assert_eq!(running.ends().code, Some(130));
}

#[test]
fn a_full_disk_stops_all_lanes_and_keeps_their_finished_trials() {
    let bench = Bench::new(&matrix_text(&[]).replace("trials: 2", "trials: 20"));
    let mut command = on_filling_disk(&bench);
    command.env("LOCKBENCH_IGNORE_LOAD", "1");
    let ended = bench.start(&mut command, &["--jobs", "3", "-vv"]).ends_within(5 * PATIENCE);
    assert_eq!((ended.code, most_lanes(&ended)), (Some(4), 3), "{ended:?}");

    let kept = bench.folder.path().join("kept");
    let run = json(&kept.join("latest/run.json"));
    assert!(run["warnings"].to_string().contains("No space left"), "{}", run["warnings"]);
    for file in non_empty(files(&kept).into_iter().filter(|file| file.ends_with("result.json"))) {
        assert_eq!(json(&file)["run"], run["run"]);
    }
}

#[test]
fn each_lane_has_its_own_drivers() {
    let text = matrix_text(&[]).replace("redis-lua-fenced", "python-redis");
    let bench = cached(&text.replace("[none, fence]", "[none]"));
    let ended = bench.in_lanes(2, &["run", "scenario.yaml"]).ends_within(20 * PATIENCE);
    assert_eq!((ended.code, most_lanes(&ended)), (Some(0), 2), "{ended:?}");

    let cell = &bench.cells(1)[0];
    assert_eq!((&cell["trials"], &cell["verdict"]), (&json!(2), &json!("violated")), "{cell}");
}

#[test]
fn trials_that_compete_for_a_cpu_are_repeated_alone() {
    let bench = Bench::new(&scenario(&[
        "workloads: [lock-only: { pick: own, hold: 0ms }]",
        "faults: [flush-scripts: { at: 100ms }]",
        "lock: { lease: 1m }",
        "gates: []",
        "measure: 3s",
        "trials: 2",
    ]));
    let mut pinned = Command::new("taskset");
    pinned.args(["-c", &sched_getcpu().unwrap().to_string(), env!("CARGO_BIN_EXE_lockbench")]);
    pinned.env("LOCKBENCH_IGNORE_LOAD", "1").args(["run", "scenario.yaml", "--jobs", "2", "-vv"]);

    let ended = bench.spawn(&mut pinned).ends_within(5 * PATIENCE);
    assert_eq!((ended.code, most_lanes(&ended)), (Some(0), 2), "{ended:?}");
    let trials = trials(&bench);
    assert!(!any_overlap(&trials), "{ended:?}");
    assert_eq!(trials.iter().map(|trial| &trial["partial"]).collect_vec(), [&Value::Null; 2]);
    assert_eq!(bench.cells(1)[0]["trials"], 2);
}

#[test]
fn an_external_server_and_a_measurement_of_speed_get_one_trial_at_a_time() {
    let server = RedisServer::start(&[]);
    let external = matrix(&[&format!("backends: {{ redis: '{}' }}", server.url())]);
    let healthy = Bench::new(&scenario(&[
        "load: [constant: { rate: 20/s }]",
        "measure: 2s",
        "trials: 2",
        "gates: []",
    ]));

    for bench in [external, healthy] {
        let ended = bench.in_lanes(4, &["run", "scenario.yaml"]).ends_within(5 * PATIENCE);
        assert_eq!((ended.code, most_lanes(&ended)), (Some(0), 1), "{ended:?}");
        assert!(!any_overlap(&trials(&bench)));
    }
}
