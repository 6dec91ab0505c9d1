//! The replay of a log.

use std::fs;

use itertools::Itertools as _;

use crate::runs::lifecycle::saved_runs::{output, unpacked};
use crate::support::replay::{BUSIEST, BUYERS, arrivals, load, per_second, write_log};
use crate::support::{Bench, files, single};

const RUN: [&str; 2] = ["run", "scenario.yaml"];

/// A scenario with these `lines` and the window of its log, and that log.
fn with_log(lines: &[&str]) -> Bench {
    let scenario = single::scenario(&[lines, &["workloads: [lock-only: { hold: 1ms }]"]].concat());
    let bench = Bench::new(&scenario.replace("measure: 1s\n", ""));
    write_log(&bench);
    bench
}

fn rejection(bench: &Bench) -> String {
    let ended = bench.command(&["plan", "scenario.yaml"]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    ended.stderr
}

#[test]
fn every_lock_gets_the_count_of_each_second_and_the_keys_of_the_log() {
    let bench = with_log(&[&load("1x"), "strategies: [redis-lua, redis-set-nx]", "warmup: 200ms"]);
    output(&bench, &RUN, 0);

    let cells = bench.cells(2);
    let first = arrivals(&bench, &cells[0]);
    assert_eq!(per_second(&first), BUSIEST);
    assert_eq!(first.iter().counts_by(|it| it.key), [(0, 48), (1, 16)].into());
    assert_eq!(first, arrivals(&bench, &cells[1]));

    assert_eq!(cells[0]["id"], "redis-lua.lock-only.replay.naive.none.none");
    assert_eq!(cells[0]["options"]["workload"]["keys"], 2);
}

#[test]
fn copies_on_the_same_key_multiply_each_second_and_each_key() {
    let bench = with_log(&[&load("3x, copies: same-key")]);
    output(&bench, &RUN, 0);

    let all = arrivals(&bench, &bench.cells(1)[0]);
    assert_eq!(per_second(&all), BUSIEST.map(|rows| 3 * rows));
    assert_eq!(all.iter().counts_by(|it| it.key), [(0, 144), (1, 48)].into());
    assert!(all.iter().map(|it| it.due_ns).all_unique());
}

/// A scenario with these `lines`, and `orders.csv` with a row every `step_ms` for each of `keys`.
fn with_rows(lines: &[&str], keys: impl Iterator<Item = u32>, step_ms: u64) -> Bench {
    let bench = with_log(lines);
    let row = |(key, row)| format!("{},{key}\n", 1_762_891_200_001_u64 + row * step_ms);
    let rows: String = keys.zip(0_u64..).map(row).collect();
    fs::write(bench.folder.path().join("orders.csv"), format!("at,key\n{rows}")).unwrap();
    bench
}

#[test]
fn further_users_of_keys_that_never_repeat_get_further_keys() {
    let load = "load: [replay: { file: orders.csv, key: key, scale: 20x }]";
    let bench = with_rows(&[load], 0..15, 66);
    let report = output(&bench, &RUN, 0);

    let all = arrivals(&bench, &bench.cells(1)[0]);
    let hottest = all.iter().counts_by(|it| it.key).into_values().max().unwrap();
    assert!(all.len() == 300 && hottest <= 5, "{hottest} of {}", all.len());
    assert!(report.split_whitespace().join(" ").contains("too few rows"), "{report}");
}

#[test]
fn the_answer_says_that_the_busiest_window_is_not_the_hardest() {
    // 50 keys in the first second, and then 20 rows of one.
    let keys = (1..=50).chain([0; 20]);
    let bench =
        with_rows(&["load: [replay: { file: orders.csv, key: key, busiest: 1s }]"], keys, 20);
    let report = output(&bench, &RUN, 0);
    let answer = report.split("\n\n").nth(1).unwrap().replace('\n', " ");
    assert!(answer.contains("Another window of the log is harder"), "{report}");
}

#[test]
fn a_replay_waits_for_its_queue() {
    // The last of 100 holds of 30 ms ends three seconds after a log of one.
    let lines = [
        "load: [replay: { file: orders.csv, key: key }]",
        "lock: { lease: 60s, acquire-timeout: 60s }",
        "slo: { response: 60s }",
        "gates: [slo-attainment >= 99%]",
    ];
    let bench = with_rows(&lines, std::iter::repeat_n(1, 100), 7);
    let scenario = bench.folder.path().join("scenario.yaml");
    fs::write(&scenario, fs::read_to_string(&scenario).unwrap().replace("hold: 1ms", "hold: 30ms"))
        .unwrap();
    output(&bench, &RUN, 0);
    assert_eq!(arrivals(&bench, &bench.cells(1)[0]).len(), 100);
}

#[test]
fn runs_of_different_logs_with_one_name_are_not_compared() {
    let bench = with_rows(&["load: [replay: { file: orders.csv }]"], 0..20, 33);
    output(&bench, &[&RUN[..], &["--out", "before"]].concat(), 0);
    fs::write(bench.folder.path().join("orders.csv"), "at\n1762891200001\n1762891200501\n")
        .unwrap();
    output(&bench, &RUN, 0);

    let ended = bench.command(&["compare", "before/latest", "runs/latest"]).ends();
    let said = format!("{}{}", ended.stdout, ended.stderr);
    assert!(ended.code == Some(2) && said.contains("the replayed log has changed"), "{ended:?}");
}

#[test]
fn a_run_has_no_key_of_the_log_and_resumes_without_it() {
    let bench = with_log(&[&load("1x")]);
    assert!(output(&bench, &["plan", "scenario.yaml"], 0).contains(BUYERS[0]));
    output(&bench, &RUN, 0);
    let cell = bench.cells(1).remove(0);
    let original = arrivals(&bench, &cell);

    let saved = files(&bench.latest());
    assert_eq!(
        saved.iter().filter(|file| file.extension().is_some_and(|it| it == "lbr")).count(),
        1
    );
    for file in saved {
        let text = String::from_utf8_lossy(&fs::read(&file).unwrap()).into_owned();
        assert!(!BUYERS.iter().any(|buyer| text.contains(buyer)), "{}", file.display());
    }

    fs::remove_file(bench.folder.path().join("orders.csv")).unwrap();
    fs::remove_dir_all(bench.latest().join("cells")).unwrap();
    output(&bench, &["run", "scenario.yaml", "--resume", "runs/latest"], 0);
    assert_eq!(arrivals(&bench, &cell), original);

    output(&bench, &["run", "runs/latest/scenario.yaml"], 0);
    assert_eq!(arrivals(&bench, &cell), original);
    assert!(rejection(&bench).contains("orders.csv"));
}

#[test]
fn a_saved_recording_is_replayed_by_this_build() {
    let bench = unpacked("recording-format-1");
    output(&bench, &["run", "saved/scenario.yaml"], 0);
    assert_eq!(per_second(&arrivals(&bench, &bench.cells(1)[0])), BUSIEST);
    // Its plan is that of the release, which `--resume` requires.
    let replay = &bench.cells(1)[0]["options"]["traffic"]["replay"];
    assert!(replay["scale"].is_number() && replay["rules"].is_null(), "{replay}");
}

#[test]
fn a_ceiling_applies_to_the_peak() {
    // At twice the log, the mean is 43/s and the peak 80/s.
    let server = "backends: { redis: { address: 'redis://127.0.0.1:1', ceiling: { operations: 60/s, \
                  connections: 100 } } }";
    let error = rejection(&with_log(&[&load("2x"), server]));
    assert!(error.contains("a load of 80/s is above the ceiling of 60/s"), "{error}");
}

#[test]
fn each_load_has_its_own_window_unless_measure_is_set() {
    let loads = load("1x").replace(']', ", closed, crowd: { users: 10, within: 2s }]");
    let windows = |lines: &[&str]| {
        let plan = output(&with_log(lines), &["plan", "scenario.yaml", "--format", "json"], 0);
        let plan: serde_json::Value = serde_json::from_str(&plan).unwrap();
        let seconds = |cell: &serde_json::Value| {
            cell.get("measure").unwrap_or(&plan["measure"])["secs"].as_u64().unwrap()
        };
        let is_cut = plan["warnings"].to_string().contains("only its start is replayed");
        (plan["cells"].as_array().unwrap().iter().map(seconds).collect_vec(), is_cut)
    };

    assert_eq!(windows(&[&loads]), (vec![63, 5, 62], false));
    assert_eq!(windows(&[&loads, "measure: 2s"]), (vec![2, 2, 2], true));
}

#[test]
fn a_scale_beyond_the_limit_is_rejected() {
    let error = rejection(&with_log(&[&load("200000x")]));
    assert!(error.contains("the replay has 12800000 arrivals"), "{error}");
}

#[test]
fn init_writes_a_log_but_never_replaces_one() {
    let bench = Bench::new("");
    output(&bench, &["init", "--from", "sale-replay", "sale.yaml"], 0);
    assert!(output(&bench, &["plan", "sale.yaml"], 0).contains("SKU-1001"));

    let log = bench.folder.path().join("orders.csv");
    fs::write(&log, "mine").unwrap();
    output(&bench, &["init", "--from", "sale-replay", "other.yaml"], 0);
    assert_eq!(fs::read_to_string(log).unwrap(), "mine");
}

#[test]
fn standard_input_is_one_of_the_files_and_a_number_a_value_of_where() {
    let load = "load: [replay: { file: [first.csv, '-'], where: { status: 200 }, hardest: 1s }]";
    let bench = with_log(&[load]);
    fs::write(bench.folder.path().join("first.csv"), "at,status\n1704445387.25,200\n").unwrap();

    let rows = r"printf '1704445387.5,200\n1704445387.75,429\n'";
    let ended = bench.shell(&format!("{rows} | lockbench plan scenario.yaml")).ends();
    let expected = "rows: 2 used, 0 outside the window, 0 skipped; rows that are not selected: 1";
    assert!(ended.stdout.contains(expected), "{ended:?}");
}
