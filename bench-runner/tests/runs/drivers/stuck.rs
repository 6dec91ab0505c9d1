//! Keys that a driver leaves stuck, and jumps of a driver's clock.

use std::fs;

use serde_json::Value;

use super::{cells, edit, exits};
use crate::support::faulted::{count, injections, proved};
use crate::support::lists::exactly;
use crate::support::single::{assert_reported, scenario};
use crate::support::{Bench, json};

/// Kills a holder so late that its lease outlasts the load.
const KILL: &str = "faults: [kill-client: { point: after-grant, at: 500ms }]";
const SHORT: &str = "lock: { lease: 2s, acquire-timeout: 200ms }";
const JUMP: &str = "faults: [clock-jump: { of: client, at: 100ms }]";

/// A bench for the lock of `stuck.py` with `quirk`.
fn bench(quirk: &str, lines: &[&str]) -> Bench {
    let strategies = format!(
        "strategies: [external: {{ command: [python3, stuck.py, {quirk}], tokens: true, \
         objects: [KEY, 'KEY:token'] }}]"
    );
    let common = [
        &strategies,
        "workloads: [lock-only: { keys: 1, hold: 50ms }]",
        "clients: { agents: 2, instances: 2, workers: 2 }",
        "measure: 2s",
        "gates: []",
    ];
    let bench = Bench::new(&scenario(&[&common, lines].concat()));
    let library = include_str!("../../../../drivers/python/driver.py");
    for (name, text) in [("stuck.py", include_str!("stuck.py")), ("driver.py", library)] {
        fs::write(bench.folder.path().join(name), text).unwrap();
    }
    bench
}

fn verdicts(cell: &Value) -> [Value; 2] {
    ["leak", "phantom-hold"].map(|kind| cell["violations"][kind]["verdict"].clone())
}

/// The verdicts of the saved trial after `field` of its evidence is changed to `value`.
fn rejudged(bench: &Bench, field: &str, value: Value) -> [Value; 2] {
    let id = bench.run_json()["cells"][0]["id"].as_str().unwrap().to_owned();
    let file = bench.latest().join("cells").join(id).join("1/fresh-client.json");
    let mut evidence = json(&file);
    evidence[field] = value;
    fs::write(file, evidence.to_string()).unwrap();
    exits(bench, 0, "judge runs/latest");
    verdicts(&bench.run_json()["cells"][0])
}

#[test]
fn a_lock_without_expiry_leaks_when_its_holder_is_killed() {
    let bench = bench("no-expiry", &[SHORT, KILL]);
    let cell = &cells(&bench, 0)[0];
    assert_eq!((count(cell, "leak"), count(cell, "phantom-hold")), (1, 0), "{cell}");
    assert_eq!(cell["verdict"], "violated");
    exits(&bench, 0, "judge runs/latest");
    assert_eq!(bench.run_json()["cells"][0]["violations"], cell["violations"]);
    assert_reported(&bench, "markdown", "left on the server without expiry");
    assert_eq!(rejudged(&bench, "expiry_ns", 60_000_000_000_u64.into())[0], "unknown");
}

#[test]
fn a_release_without_effect_is_a_phantom_hold() {
    for (lock, proof) in [
        ("lock: { lease: 300ms, acquire-timeout: 200ms }", "acquired and released the lock itself"),
        ("lock: { lease: 1m, acquire-timeout: 2s }", "every hold was released"),
    ] {
        let bench = bench("no-release", &[lock]);
        let cell = &cells(&bench, 0)[0];
        assert_eq!(verdicts(cell), ["valid", "violated"], "{cell}");
        assert_reported(&bench, "markdown", proof);
        assert_eq!(rejudged(&bench, "quorum", true.into()), ["valid", "unknown"]);
    }
}

#[test]
fn counters_cancelled_waiters_and_leases_in_values_are_not_violations() {
    let cancelled = "lock: { lease: 10s, acquire-timeout: 5s }";
    let cell = &cells(&bench("slow", &[cancelled]), 0)[0];
    assert_eq!(verdicts(cell), ["valid"; 2], "{cell}");
    let cell = &cells(&bench("client-clock", &[SHORT, KILL]), 0)[0];
    assert_eq!(proved(cell).0, 1, "{cell}");
    assert_eq!((count(cell, "leak"), count(cell, "phantom-hold")), (0, 0), "{cell}");
}

#[test]
fn a_clock_jump_breaks_a_lock_that_trusts_the_clock_of_its_driver() {
    let lock = "lock: { lease: 10s, acquire-timeout: 200ms }";
    let bench = bench(
        "client-clock",
        &[lock, "faults: [none, clock-jump: { of: client, at: 100ms }]", "trials: 2"],
    );
    let cells = exactly(2, cells(&bench, 0));
    // The cells share their drivers, so this also shows that the clocks are reset.
    assert_eq!(count(&cells[0], "mutual-exclusion"), 0, "{}", cells[0]);
    assert_eq!(proved(&cells[1]).0, 2, "{}", cells[1]);
    assert!(count(&cells[1], "mutual-exclusion") > 0, "{}", cells[1]);
}

mod slow {
    use super::*;

    #[test]
    fn a_clock_that_cannot_be_set_or_read_is_explained() {
        let bench = bench("fixed-clock", &[JUMP]);
        let unproved = |remedy| {
            let cell = &cells(&bench, 0)[0];
            let injection = &injections(&bench, cell)[0];
            assert!(injection["unproved"].as_str().unwrap().contains(remedy), "{injection}");
            assert_eq!(cell["verdict"], "unknown");
        };
        unproved("not read through libc");
        edit(&bench.folder.path().join("driver.py"), ", \"clock_ms\": clock_ms", "");
        unproved("add `clock_ms`");
        let go = Bench::new(&scenario(&["strategies: [go-redsync]", JUMP]));
        assert!(exits(&go, 2, "plan scenario.yaml").stderr.contains("through libc"));
    }
}
