//! Trials with faults, and what came of them.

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

/// The same under a lease that outlives every standstill of a busy machine: what breaks is the doing of the fault.
pub(crate) fn steady(strategy: &str, hold: &str, fault: &str) -> String {
    scenario(strategy, hold, fault).replace("lease: 400ms", "lease: 5s")
}

/// Runs it to its regular end; the cell.
pub(crate) fn measured(scenario: &str) -> (Bench, Value) {
    let bench = Bench::new(scenario);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = bench.run_json()["cells"][0].clone();
    (bench, cell)
}

/// Whether a fault hit a holder, and somebody else was let in beside it.
pub(crate) fn overlapped(cell: &Value) -> bool {
    proved(cell).1 >= 1 && count(cell, "mutual-exclusion") > 0
}

/// What was injected, as the trial tells it.
pub(crate) fn injections(bench: &Bench, cell: &Value) -> Vec<Value> {
    let id = cell["id"].as_str().unwrap();
    let trial = json(&bench.latest().join("cells").join(id).join("1/trial.json"));
    trial["injections"].as_array().unwrap().clone()
}

/// Grants in the last three seconds of the first trial: in a single one a busy machine may do nothing.
pub(crate) fn in_the_end(cell: &Value) -> u64 {
    let seconds = cell["series"][0]["granted"].as_array().unwrap().iter();
    seconds.rev().take(3).filter_map(Value::as_u64).sum()
}

/// How often this kind of violation was seen.
pub(crate) fn count(cell: &Value, kind: &str) -> u64 {
    cell["violations"][kind]["count"].as_u64().unwrap_or_else(|| panic!("{kind}: {cell}"))
}

/// Overlaps while both leases were good, for which no holder is to blame, however long the machine held it up.
pub(crate) fn by_the_lock(cell: &Value) -> u64 {
    let finding = &cell["violations"]["mutual-exclusion"];
    finding["within_lease"].as_u64().unwrap_or_else(|| panic!("{cell}"))
}

/// How many injections had their effect, and how many of these hit somebody who held a lock.
pub(crate) fn proved(cell: &Value) -> (u64, u64) {
    let of = |name: &str| cell["injections"][name].as_u64().unwrap();
    (of("proved"), of("hit"))
}

/// Nobody was beside somebody else, deleted a stranger's lock, or left one behind. Other kinds, such as a waiter that was woken
/// late, may be the doing of a busy machine.
pub(crate) fn harmless(cell: &Value) {
    for kind in ["mutual-exclusion", "non-owner-release", "leak"] {
        assert_eq!(count(cell, kind), 0, "{kind}: {cell}");
    }
}
