//! Faults of single nodes of a quorum: some stand still, die, come back without their data, or get another time.

use serde_json::Value;

use crate::support::Bench;
use crate::support::faulted::{count, injections, measured, overlapped, proved, scenario, steady};

/// RedLock with work of `hold`, for so long that a majority can come back from a fault meanwhile.
fn redlock(hold: &str, fault: &str) -> String {
    steady("redlock", hold, fault).replace("measure: 2500ms", "measure: 4s")
}

#[test]
fn a_minority_that_is_gone_stops_nobody_and_a_majority_stops_all() {
    let grants = |cell: &Value| cell["availability"]["during"]["grants"].as_u64().unwrap();
    let fault = "kill-server: { nodes: minority, at: 500ms, for: 1s }";
    let (bench, cell) = measured(&redlock("5ms", fault));
    let target = injections(&bench, &cell)[0]["target"].as_str().unwrap().to_owned();
    assert_eq!(target.matches("redis-quorum-").count(), 2, "{target}");
    assert!(grants(&cell) > 0, "{}", cell["availability"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
    let fault = "pause-server: { nodes: majority, at: 500ms, for: 1s }";
    let (bench, cell) = measured(&redlock("5ms", fault));
    let told = &injections(&bench, &cell)[0];
    assert_eq!(told["target"].as_str().unwrap().matches("redis-quorum-").count(), 3, "{told}");
    // One answer of the last node may have been on its way.
    assert!(grants(&cell) <= 4, "{}", cell["availability"]);
}

#[test]
fn r11_a_majority_that_forgot_its_locks_grants_them_again() {
    let fault = "restart-server: { nodes: majority, at: 500ms, every: 1200ms }";
    let (_bench, cell) = measured(&redlock("1s", fault));
    assert!(overlapped(&cell), "{cell}");
}

/// A caller comes alone and gets all five nodes, a second one comes a second later; a second after that `fault` strikes one node. A
/// holder with a bare majority, as it is left after a tie, would lose it.
fn is_outvoted(fault: &str) {
    let text = redlock("3s", &format!("{fault}: {{ at: 2s }}"))
        .replace("workers: 2", "workers: 1")
        .replace("gates: []", "load: [constant: { rate: 1/s, arrivals: uniform }]\ngates: []");
    let (_bench, cell) = measured(&text);
    assert_eq!(proved(&cell), (1, 1), "{}", cell["injections"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
}

#[test]
fn one_node_that_forgot_its_locks_is_outvoted() {
    is_outvoted("restart-server");
}

#[test]
fn clocks_of_a_majority_that_jump_end_the_lock_and_one_does_not() {
    let fault = "clock-jump: { nodes: majority, at: 500ms, every: 300ms }";
    let (_bench, cell) = measured(&redlock("400ms", fault));
    assert!(overlapped(&cell), "{cell}");
    is_outvoted("clock-jump");
}

#[test]
fn one_server_has_no_minority() {
    let fault = "kill-server: { nodes: minority, at: 500ms, for: 1s }";
    let bench = Bench::new(&scenario("redis-lua", "5ms", fault));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
}

/// Two of five nodes are cut off while a second caller is granted the lock that the first one gives back, and come back just before
/// `then` hits one of the others. By then the lease has run out that the first one could not give back there.
fn smallest_majority(then: &str) -> Value {
    let cut = "partition: { nodes: minority, which: last, agents: all, how: reset, at: 100ms, for: 2900ms }";
    let fault = format!("[{cut}, {then}: {{ which: first, at: 3200ms }}]");
    let text = scenario("redlock", "2s", &fault)
        .replace("lease: 400ms", "lease: 2600ms")
        .replace("workers: 2", "workers: 1")
        .replace("measure: 2500ms", "measure: 5s");
    measured(&text).1
}

#[test]
fn r10_r11_one_node_of_the_smallest_majority_is_enough_to_lose_the_lock() {
    for then in ["clock-jump", "restart-server"] {
        let cell = smallest_majority(then);
        assert!(overlapped(&cell), "{then}: {cell}");
    }
}

#[test]
fn who_is_cut_off_from_a_majority_is_granted_nothing() {
    let fault = "partition: { nodes: majority, agents: all, how: reset, at: 500ms, for: 1s }";
    let (_bench, cell) = measured(&redlock("5ms", fault));
    let grants = cell["availability"]["during"]["grants"].as_u64().unwrap();
    // One answer may have been on its way.
    assert!(grants <= 4, "{}", cell["availability"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
}
