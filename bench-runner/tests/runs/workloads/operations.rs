//! `operations` ends a trial by count.

use serde_json::Value;

use crate::support::faulted::{injections, proved};
use crate::support::single::{run, scenario};
use crate::support::{Bench, json};

/// No test would outlast this window.
const LIMIT: &str = "measure: 1h";

fn trial(bench: &Bench, cell: &Value, file: &str) -> Value {
    json(&bench.latest().join("cells").join(cell["id"].as_str().unwrap()).join("1").join(file))
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap()
}

#[test]
fn the_window_ends_after_the_count_and_is_saved_as_complete() {
    let (bench, cell) = run(0, &["operations: 300", "warmup: 500ms", LIMIT]);
    assert!(number(&cell["outcomes"]["granted"]) >= 300.0, "the warm-up was counted: {cell}");
    let saved = bench.run_json();
    assert_eq!((&saved["partial"], &cell["verdict"]), (&false.into(), &"valid".into()));
    assert_eq!(saved["scenario"]["operations"], 300);
    assert!(!saved["warnings"].to_string().contains("`operations`"), "{}", saved["warnings"]);
    let seconds = number(&trial(&bench, &cell, "result.json")["figures"]["window_ns"]) / 1e9;
    assert!(seconds < 3_600.0 && (number(&cell["served"]["median"]) * seconds).round() >= 300.0);
    assert_eq!(bench.command(&["judge", "runs/latest"]).ends().code, Some(0));
    assert_eq!(bench.cells(1)[0]["served"], cell["served"]);
}

#[test]
fn open_loop_load_offers_only_what_was_due_in_the_window() {
    let load = "load: [constant: { rate: 100/s, arrivals: uniform }]";
    let (bench, cell) = run(0, &["operations: 50", load, LIMIT]);
    let facts = trial(&bench, &cell, "trial.json");
    let due = (number(&facts["window_end"]) - number(&facts["window_start"])) / 1e7;
    assert!((number(&facts["scheduled"]) - due).abs() <= 1.0, "{facts}");
    assert!(number(&cell["outcomes"]["granted"]) >= 50.0, "{cell}");
}

#[test]
fn a_fault_follows_the_first_acquisition_and_precedes_the_count() {
    let fault = "faults: [pause-server: { at: 0ms, for: 200ms }]";
    let (bench, cell) =
        run(0, &["operations: 40", "network: { rtt: 20ms }", fault, LIMIT, "gates: []"]);
    assert_eq!(proved(&cell).0, 1, "{:?}", injections(&bench, &cell));
    let acquisitions = |phase: &str| number(&cell["availability"][phase]["grants"]);
    assert!(acquisitions("before") >= 1.0 && acquisitions("after") >= 40.0, "{cell}");
}

#[test]
fn the_time_limit_ends_a_trial_with_a_warning() {
    let faults = "faults: [none, pause-client: { at: 0ms, for: rest }]";
    let (bench, _) = run(0, &["operations: 1000000", "measure: 500ms", faults, "gates: []"]);
    let warnings = bench.run_json()["warnings"].to_string();
    assert!(warnings.contains("before 1000000 operations were served"), "{warnings}");
    assert!(warnings.contains("`measure` ended before the faults did"), "{warnings}");
}

#[test]
fn a_sweep_gives_each_cell_its_count() {
    let (bench, _) =
        run(0, &["operations: 5", "sweep: { operations: [20, 200] }", LIMIT, "gates: []"]);
    for (cell, count) in bench.cells(2).iter().zip([20, 200]) {
        assert_eq!(cell["options"]["operations"], count);
        assert!(cell["outcomes"]["granted"].as_u64() >= Some(count), "{cell}");
    }
}

#[test]
fn a_count_that_is_no_positive_number_is_rejected() {
    for line in ["operations: 0", "operations: 5s", "operations: [1]"] {
        let ended = Bench::new(&scenario(&[line])).command(&["plan", "scenario.yaml"]).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains(line), "{ended:?}");
    }
}
