//! Faults on some nodes of a quorum: pauses, kills, restarts with data loss, and clock jumps.

use serde_json::Value;

use crate::support::Bench;
use crate::support::faulted::{
    count, counted, injections, measured, overlapped, proved, scenario, steady,
};

/// RedLock with this hold time, and a window long enough for a majority to recover from a fault.
fn redlock(hold: &str, fault: &str) -> String {
    steady("redlock", hold, fault).replace("measure: 2500ms", "measure: 4s")
}

#[test]
fn quorum_tolerates_losing_a_minority_but_not_a_majority() {
    let grants = |cell: &Value| cell["availability"]["during"]["grants"].as_u64().unwrap();
    let fault = "kill-server: { nodes: minority, at: 500ms, for: 1s }";
    let (bench, cell) = counted(5, &redlock("5ms", fault));
    let target = injections(&bench, &cell)[0]["target"].as_str().unwrap().to_owned();
    assert_eq!(target.matches("redis-quorum-").count(), 2, "{target}");
    assert!(grants(&cell) > 0, "{}", cell["availability"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
    let fault = "pause-server: { nodes: majority, at: 500ms, for: 1s }";
    let (bench, cell) = counted(5, &redlock("5ms", fault));
    let injection = &injections(&bench, &cell)[0];
    assert_eq!(
        injection["target"].as_str().unwrap().matches("redis-quorum-").count(),
        3,
        "{injection}"
    );
    // Each worker may have had one reply from the last node in flight.
    assert!(grants(&cell) <= 4, "{}", cell["availability"]);
}

/// Asserts that `fault` on a majority causes an overlap. It follows the first acquisition, whose hold outlasts the
/// fault on a busy machine too.
fn assert_majority_fault_overlaps(fault: &str) {
    let text = scenario("redlock", "15s", &format!("{fault}: {{ nodes: majority, at: 500ms }}"));
    let (bench, cell) = counted(1, &text.replace("lease: 400ms", "lease: 30s"));
    assert!(overlapped(&cell), "{:?}: {cell}", injections(&bench, &cell));
}

#[test]
fn restarted_majority_grants_the_lock_again() {
    assert_majority_fault_overlaps("restart-server");
}

/// Asserts that `fault` on one node causes no overlap. The first client acquires all five nodes uncontended, a second
/// arrives after 1 s, and the fault follows 1 s later. A holder with a bare majority, as after a tie, would lose the
/// lock.
fn assert_one_node_fault_is_harmless(fault: &str) {
    let text = redlock("3s", &format!("{fault}: {{ at: 2s }}"))
        .replace("workers: 2", "workers: 1")
        .replace("gates: []", "load: [constant: { rate: 1/s, arrivals: uniform }]\ngates: []");
    let (_bench, cell) = measured(&text);
    assert_eq!(proved(&cell), (1, 1), "{}", cell["injections"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
}

#[test]
fn data_loss_on_one_node_causes_no_overlap() {
    assert_one_node_fault_is_harmless("restart-server");
}

#[test]
fn clock_jump_loses_the_lock_on_a_majority_but_not_on_one_node() {
    assert_majority_fault_overlaps("clock-jump");
    assert_one_node_fault_is_harmless("clock-jump");
}

#[test]
fn minority_fault_on_a_single_server_is_rejected() {
    let fault = "kill-server: { nodes: minority, at: 500ms, for: 1s }";
    let bench = Bench::new(&scenario("redis-lua", "5ms", fault));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
}

/// Asserts that `fault` on one node causes an overlap if the holder has a bare majority.
///
/// Two of five nodes are partitioned while the first client releases the lock and a second acquires it, 6 s into the
/// trial. By the time they rejoin, the lease that the first client could not release on them has expired. `fault`
/// affects one of the other three. Both happen in the middle of the second hold, so each step may be seconds late.
fn breaks_a_bare_majority(fault: &str) {
    let cut =
        "partition: { nodes: minority, which: last, agents: all, how: reset, at: 100ms, for: 8s }";
    let faults = format!("[{cut}, {fault}: {{ which: first, at: 8500ms }}]");
    let text = scenario("redlock", "6s", &faults)
        .replace("lease: 400ms", "lease: 7s")
        .replace("workers: 2", "workers: 1")
        .replace("measure: 2500ms", "measure: 12s");
    let (bench, cell) = measured(&text);
    assert!(overlapped(&cell), "{:?}: {cell}", injections(&bench, &cell));
}

#[test]
fn restart_of_one_node_of_a_bare_majority_loses_the_lock() {
    breaks_a_bare_majority("restart-server");
}

#[test]
fn client_partitioned_from_the_majority_acquires_nothing() {
    let fault = "partition: { nodes: majority, agents: all, how: reset, at: 500ms, for: 1s }";
    let (_bench, cell) = counted(5, &redlock("5ms", fault));
    let grants = cell["availability"]["during"]["grants"].as_u64().unwrap();
    // Each worker may have had one reply in flight.
    assert!(grants <= 4, "{}", cell["availability"]);
    assert_eq!(count(&cell, "mutual-exclusion"), 0, "{cell}");
}

mod slow {
    use super::*;

    #[test]
    fn clock_jump_on_one_node_of_a_bare_majority_loses_the_lock() {
        breaks_a_bare_majority("clock-jump");
    }
}
