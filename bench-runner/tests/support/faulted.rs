//! Runs trials with faults and reads their results.

use itertools::Itertools as _;
use serde_json::Value;

use crate::support::{Bench, json};

/// One cell of `strategy` with one fault; two agents compete for one key.
pub(crate) fn scenario(strategy: &str, hold: &str, fault: &str) -> String {
    format!(
        "name: fault
strategies: [{strategy}]
workloads:
  - lock-only: {{ keys: 1, hold: {hold} }}
clients: {{ agents: 2, instances: 2, workers: 2 }}
lock: {{ lease: 400ms, patience: 3s }}
faults:
  - {fault}
warmup: 0ms
measure: 2500ms
trials: 1
controls: false
gates: []
"
    )
}

/// Like `scenario`, with a lease that outlasts any stall of a busy machine, so that violations come from the fault.
pub(crate) fn steady(strategy: &str, hold: &str, fault: &str) -> String {
    scenario(strategy, hold, fault).replace("lease: 400ms", "lease: 5s")
}

/// Runs the scenario, asserts exit code 0, and returns its first cell.
pub(crate) fn measured(scenario: &str) -> (Bench, Value) {
    let bench = Bench::new(scenario);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = bench.run_json()["cells"][0].clone();
    (bench, cell)
}

/// Like `measured`, without a fixed window. Faults follow the first acquisition, and each trial ends
/// when this many `operations` were served after they have healed.
pub(crate) fn counted(operations: u32, scenario: &str) -> (Bench, Value) {
    let lines = scenario.lines().filter(|line| !line.starts_with("measure: ")).join("\n");
    let (bench, cell) = measured(&format!("{lines}\noperations: {operations}\nmeasure: 2m\n"));
    let warnings = bench.run_json()["warnings"].to_string();
    assert!(!warnings.contains("`measure` ended"), "{warnings}: {:?}", injections(&bench, &cell));
    (bench, cell)
}

/// A lower bound, in microseconds, on the delay that calibration adds to any link of `run` to reach
/// a round-trip time of `rtt_us`.
pub(crate) fn calibrated_delay_us(run: &Value, rtt_us: f64) -> f64 {
    let mut networks = run["environment"]["networks"].as_array().unwrap().iter();
    let links = networks.find(|network| network["rtt_us"] == rtt_us).unwrap()["links"].as_object();
    let direct = links.unwrap().values().map(|link| link["direct_us"].as_f64().unwrap());
    // Allow for rounding: histograms keep three significant digits.
    (rtt_us - direct.reduce(f64::max).unwrap() - 250.0) * 0.999
}

/// Whether a fault affected a holder, and mutual exclusion was violated.
pub(crate) fn overlapped(cell: &Value) -> bool {
    proved(cell).1 >= 1 && count(cell, "mutual-exclusion") > 0
}

/// The injections recorded in the first trial of `cell`.
pub(crate) fn injections(bench: &Bench, cell: &Value) -> Vec<Value> {
    let id = cell["id"].as_str().unwrap();
    let trial = json(&bench.latest().join("cells").join(id).join("1/trial.json"));
    trial["injections"].as_array().unwrap().clone()
}

/// Acquisitions in the last three seconds of the first trial. A busy machine may make none in a single second.
pub(crate) fn final_acquisitions(cell: &Value) -> u64 {
    let seconds = cell["series"][0]["granted"].as_array().unwrap().iter();
    seconds.rev().take(3).filter_map(Value::as_u64).sum()
}

/// How often this kind of violation was seen.
pub(crate) fn count(cell: &Value, kind: &str) -> u64 {
    cell["violations"][kind]["count"].as_u64().unwrap_or_else(|| panic!("{kind}: {cell}"))
}

/// Overlaps while both leases were valid. A stalled holder cannot cause these, so they are the lock's fault.
pub(crate) fn overlaps_within_lease(cell: &Value) -> u64 {
    let finding = &cell["violations"]["mutual-exclusion"];
    finding["within_lease"].as_u64().unwrap_or_else(|| panic!("{cell}"))
}

/// The number of injections with a confirmed effect, and how many of those affected a lock holder.
pub(crate) fn proved(cell: &Value) -> (u64, u64) {
    let of = |name: &str| cell["injections"][name].as_u64().unwrap();
    (of("proved"), of("hit"))
}

/// Asserts that there was no overlap, non-owner release or leak. Other kinds, such as a late wake-up, may come from a
/// busy machine.
pub(crate) fn assert_harmless(cell: &Value) {
    for kind in ["mutual-exclusion", "non-owner-release", "leak"] {
        assert_eq!(count(cell, kind), 0, "{kind}: {cell}");
    }
}
