//! The violations of a real run are listed, traced and drawn, and every error suggests a fix.

use std::fs;
use std::path::PathBuf;
use std::rc::Rc;

use crate::runs::lifecycle::saved_runs::unpacked;
use crate::support::{Bench, Ended, json};

/// Work that outlives its lease, on one key, under a lock whose release does not check the owner.
const SCENARIO: &str = "name: told
strategies: [redis-set-nx]
workloads: [{ seckill: { stock: 10, items: 1, work: 30ms } }]
load: [closed]
clients: { instances: 1, workers: 4 }
lock: { lease: 20ms, patience: 2s, allow-short-lease: true }
warmup: 0ms
operations: 30
trials: 1
gates: []
";

const CELL: &str = "redis-set-nx.seckill.closed.naive.none.none";

/// A saved run of `SCENARIO`, which is removed when the calling test ends.
fn run() -> Rc<Bench> {
    thread_local!(static RUN: Rc<Bench> = Rc::new(unpacked("violations")));
    RUN.with(Rc::clone)
}

/// Runs `lockbench history` in a new folder, because each command writes its output into its folder.
fn history(cell: &str, more: &[&str]) -> (Bench, Ended) {
    let latest = run().latest();
    let elsewhere = Bench::new("");
    let arguments = [&["history", latest.to_str().unwrap(), cell], more].concat();
    let ended = elsewhere.command(&arguments).ends();
    (elsewhere, ended)
}

/// The id of the control cell with this name, and the folder of its trial.
fn control(name: &str) -> (String, PathBuf) {
    let latest = run().latest();
    let plan = json(&latest.join("plan.json"));
    let controls = plan["controls"].as_array().unwrap().iter();
    let heads = controls.map(|control| &control["cell"]["head"]);
    let mut found = heads.filter(|head| head["strategy"] == name);
    let id = found.next().unwrap()["id"].as_str().unwrap().to_owned();
    let folder = latest.join("cells").join(&id).join("1");
    (id, folder)
}

#[test]
fn footnotes_and_run_json_name_the_first_violation() {
    let bench = Bench::new(SCENARIO);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let command = format!("{CELL} --trial 1 --violation 1\n");
    assert!(ended.stdout.contains(&command), "{}", ended.stdout);
    let found = &bench.run_json()["cells"][0]["violations"]["mutual-exclusion"];
    assert_eq!(found["places"][0]["trial"], 1, "{found}");
    assert_eq!(found["places"][0]["violation"], 1, "{found}");
    assert_eq!(
        found["places"].as_array().unwrap().len(),
        found["examples"].as_array().unwrap().len()
    );
    let trace = bench.command(&["history", "runs/latest", CELL, "--violation", "1"]).ends();
    assert!(trace.stdout.contains(found["examples"][0].as_str().unwrap()), "{}", trace.stdout);
}

#[test]
fn violations_are_listed() {
    let (_, listed) = history(CELL, &["--violation", "list"]);
    assert_eq!(listed.code, Some(0), "{listed:?}");
    assert!(listed.stdout.contains("--violation 1   mutual-exclusion: "), "{}", listed.stdout);
    assert!(listed.stdout.contains("non-owner-release: "), "{}", listed.stdout);
    let (_, several) = history(CELL, &["--violation"]);
    assert_eq!(several.stdout, listed.stdout, "without a number, several are listed");
}

#[test]
fn every_violation_is_traced_and_drawn() {
    let (_, listed) = history(CELL, &["--violation", "list"]);
    let count = listed.stdout.matches("  --violation ").count();
    assert!(count >= 2, "{}", listed.stdout);
    for number in 1..=count {
        let number = number.to_string();
        let (_, trace) = history(CELL, &["--violation", &number]);
        assert_eq!(trace.code, Some(0), "{trace:?}");
        assert!(trace.stdout.starts_with(&format!("violation {number}: ")), "{}", trace.stdout);
        let further = trace.stdout.matches("(agent ").count().saturating_sub(2);
        assert!(trace.stdout.lines().count() <= 25 + 4 * further, "{}", trace.stdout);
        assert!(trace.stdout.contains("\nwhy: "), "{}", trace.stdout);
        let (folder, drawn) = history(CELL, &["--violation", &number, "--svg", "it.svg"]);
        assert_eq!(drawn.code, Some(0), "{drawn:?}");
        let picture = fs::read_to_string(folder.folder.path().join("it.svg")).unwrap();
        let (_, printed) = history(CELL, &["--violation", &number, "--svg", "-"]);
        assert_eq!(printed.stdout, picture, "the same bytes, wherever they go");
        assert!(picture.starts_with("<svg ") && picture.ends_with("</svg>\n"), "{picture}");
        assert!(picture.contains("class=\"certain\""), "a hold is shown: {picture}");
    }
}

#[test]
fn overlap_trace_shows_the_expired_lease() {
    let (_, trace) = history(CELL, &["--violation", "1"]);
    let more = trace.stdout.contains("which also held the lock");
    let mark = if more { "<-- too many holders" } else { "<-- two definite holders" };
    assert!(trace.stdout.contains(mark), "{}", trace.stdout);
    assert!(trace.stdout.contains("lease expires"), "{}", trace.stdout);
    assert!(trace.stdout.contains("write accepted"), "{}", trace.stdout);
}

#[test]
fn last_line_of_a_trace_replays_its_trial() {
    let (_, trace) = history(CELL, &["--violation", "1"]);
    let replay = trace.stdout.lines().last().unwrap().strip_prefix("replay: lockbench ").unwrap();
    let (arguments, seed) = replay.split_once("  # ").unwrap();
    assert_eq!(seed, "seed 1", "{}", trace.stdout);
    let words: Vec<&str> = arguments.split(' ').map(|word| word.trim_matches('\'')).collect();
    assert_eq!(words[2..], ["--only", CELL, "--trial", "1"], "{arguments}");
    let bench = Bench::new("");
    let ended = bench.command(&words).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    assert_eq!(run["cells"].as_array().unwrap().len(), 1);
    assert_eq!(run["cells"][0]["verdict"], "violated", "{run}");
    assert_eq!(run["scenario"]["seed"], 1);
}

#[test]
fn lost_update_trace_names_the_intervening_writer() {
    let (_, listed) = history(CELL, &["--violation", "list"]);
    let line = listed.stdout.lines().find(|line| line.contains(" lost-update: ")).unwrap();
    let number = line.split_whitespace().nth(1).unwrap();
    let (_, trace) = history(CELL, &["--violation", number]);
    assert!(trace.stdout.contains("<-- write based on a stale read"), "{}", trace.stdout);
    assert!(trace.stdout.contains(" wrote in resource step "), "{}", trace.stdout);
}

#[test]
fn invalid_selection_error_suggests_a_fix() {
    for (cell, arguments, expected) in [
        (CELL, &["--violation", "999"][..], "has no violation 999: valid numbers are 1 to"),
        (CELL, &["--violation", "0"], "a number from 1, or `list`"),
        (CELL, &["--violation", "1", "--trial", "7"], "there is no trial 7"),
        (CELL, &["--violation", "--svg", "it.svg"], "select the violation to draw"),
        (CELL, &["--violation", "1", "--key", "0"], "cannot be used with"),
        (CELL, &["--svg", "it.svg"], "--violation"),
        ("no-such-cell", &["--violation", "1"], "the run has no cell `no-such-cell`"),
    ] {
        let (_, ended) = history(cell, arguments);
        assert_eq!(ended.code, Some(2), "{arguments:?}: {ended:?}");
        assert!(ended.stderr.contains(expected), "{arguments:?}: {}", ended.stderr);
        assert!(ended.stdout.is_empty(), "{arguments:?}: {}", ended.stdout);
    }
}

#[test]
fn a_cell_without_a_violation_says_where_to_look() {
    let alone = SCENARIO
        .replace("redis-set-nx", "redis-lua")
        .replace("workers: 4", "workers: 1")
        .replace("lease: 20ms", "lease: 5s");
    let bench = Bench::new(&alone.replace("gates: []", "controls: false\ngates: []"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let latest = bench.latest();
    let cell = CELL.replace("redis-set-nx", "redis-lua");
    let arguments = ["history", latest.to_str().unwrap(), &cell, "--violation"];
    let ended = bench.command(&arguments).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("has no violation; no cell of this run has any"), "{ended:?}");
}

#[test]
fn missing_history_error_suggests_a_fix() {
    let (id, folder) = control("control-none");
    for file in fs::read_dir(folder).unwrap() {
        let path = file.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "lbh") {
            fs::remove_file(path).unwrap();
        }
    }
    for arguments in [&[][..], &["--violation", "1"]] {
        let (_, ended) = history(&id, arguments);
        assert_eq!(ended.code, Some(2), "{arguments:?}: {ended:?}");
        assert!(ended.stderr.contains("keep: all"), "{arguments:?}: {}", ended.stderr);
    }
}
