//! An injection counts only if it gave the lock an opportunity to fail. Two features create such
//! opportunities: injection points, which start a fault at a chosen step of an operation, and
//! contenders, extra clients that try to acquire a held lock during a fault.

use std::process::Command;

use history::event::flags::CONTENDER;
use serde_json::{Value, json};

use crate::support::faulted::{injections, overlaps_within_lease, proved};
use crate::support::{Bench, json, single};

/// Evicts the key of a working holder. The waiters of `redisson-lock` sleep until it releases.
pub(in crate::runs) const EVICTION: [&str; 5] = [
    "workloads: [lock-only: { hold: 500ms }]",
    "lock: { lease: 10s, acquire-timeout: 5s }",
    "faults: [evict: { at: 300ms, every: 570ms }]",
    "gates: [violations == 0]",
    "measure: 3s",
];

/// Only one client reaches the point within the window, and it can be in any agent.
pub(in crate::runs) const ONE_RELEASE: [&str; 5] = [
    "workloads: [lock-only: { hold: 2s }]",
    "clients: { agents: 3, instances: 3, workers: 1 }",
    "lock: { lease: 20s, acquire-timeout: 5s }",
    "measure: 3900ms",
    "gates: []",
];

/// Rechecks a run that was saved without contenders, and returns its cell before and after.
fn rechecked(run: &str) -> [Value; 2] {
    let bench = Bench::new("");
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/injections.tar.gz");
    let mut tar = Command::new("tar");
    assert!(tar.args(["xzf", archive, "-C"]).arg(bench.folder.path()).status().unwrap().success());
    let cell = || json(&bench.folder.path().join(run).join("run.json"))["cells"][0].clone();
    let before = cell();
    let ended = bench.command(&["judge", run]).ends();
    assert!(matches!(ended.code, Some(0 | 1)), "{ended:?}");
    [before, cell()]
}

#[test]
fn sleeping_waiters_alone_leave_an_eviction_untested() {
    let [before, after] = rechecked("sleeping-waiters");
    assert_eq!((&before["verdict"], proved(&before)), (&json!("valid"), (10, 10)));
    assert_eq!((&after["verdict"], proved(&after)), (&json!("unknown"), (10, 0)));
    let reason = after["violations"]["mutual-exclusion"]["reason"].as_str().unwrap();
    assert!(reason.contains("no other client sent an acquire"), "{reason}");
}

#[test]
fn a_delay_that_returns_an_expired_lock_counts_as_a_hit() {
    let [before, after] = rechecked("late-grant");
    assert_eq!((proved(&before), proved(&after)), ((1, 0), (1, 1)));
    assert_eq!(after["verdict"], "violated");
}

#[test]
fn a_contender_finds_the_evicted_lock_that_waiters_sleep_through() {
    let faults = "faults: [evict: { at: 300ms, every: 570ms }, none]";
    let lines = EVICTION.map(|line| if line.starts_with("faults") { faults } else { line });
    // A Spring registry rejects a second client of one instance without a request.
    let strategies = ["strategies: [redisson-lock, redis-pubsub-lock]"];
    let (bench, _) = single::run(1, &[&lines[..], &strategies].concat());
    for cell in bench.cells(4) {
        let history =
            bench.command(&["history", "runs/latest", cell["id"].as_str().unwrap()]).ends();
        let events =
            history.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let (contenders, load): (Vec<_>, Vec<_>) = events
            .filter(|event| event["kind"] == "start")
            .partition(|event| event["flags"].as_u64().unwrap() & u64::from(CONTENDER) != 0);
        let faulted = cell["fault"] == "evict";
        assert_eq!(
            (overlaps_within_lease(&cell) > 0, !contenders.is_empty()),
            (faulted, faulted),
            "{cell}"
        );
        let outcomes = cell["outcomes"].as_object().unwrap().values().filter_map(Value::as_u64);
        assert!((1..=load.len() as u64).contains(&outcomes.sum()), "{}", cell["outcomes"]);
    }
}

#[test]
fn a_lock_that_rejects_every_request_during_a_partition_passes_its_gates() {
    let (bench, _) = single::run(
        0,
        &[
            "lock: { lease: 20s, acquire-timeout: 200ms }",
            "faults: [partition: { agents: all, at: 100ms, for: 1500ms, point: after-grant }, partition: { agents: all, at: 100ms, for: 1500ms, how: reset }]",
            "operations: 20",
            "gates: [mutual-exclusion == 0, double-grants == 0]",
        ],
    );
    for cell in bench.cells(2) {
        assert_eq!((proved(&cell), &cell["impact"]["refused"]), ((1, 1), &json!(1)), "{cell}");
    }
}

#[test]
fn network_faults_can_start_at_an_injection_point() {
    let (bench, _) = single::run(
        0,
        &[
            "workloads: [lock-only: { hold: 700ms }]",
            "lock: { lease: 5s, acquire-timeout: 5s }",
            "faults:
  - lost-reply: { point: after-grant, at: 0ms, for: 200ms }
  - delay: { point: after-grant, at: 0ms, for: 200ms, by: 100ms }
  - partition: { point: after-grant, at: 0ms, for: 200ms }",
            "measure: 3s",
            "gates: []",
        ],
    );
    for cell in bench.cells(3) {
        let injection = &injections(&bench, &cell)[0];
        assert_eq!((proved(&cell), overlaps_within_lease(&cell)), ((1, 1), 0), "{injection}");
        // The previous holder counts too, if its release has not returned yet.
        let locks = cell["injections"]["locks"].as_u64();
        assert!(matches!(locks, Some(1 | 2)), "it hit {locks:?} holders: {injection}");
        assert!(injection["target"].as_str().unwrap().starts_with("link of agent"), "{injection}");
    }
}

#[test]
fn point_fault_hits_the_first_client_to_arrive_in_any_agent() {
    let faults = ["faults:
  - pause-client: { point: before-release, at: 0ms, for: 50ms }
  - kill-client: { point: before-release, at: 0ms }"];
    let (bench, _) = single::run(0, &[&ONE_RELEASE[..], &faults].concat());
    for cell in bench.cells(2) {
        let counts = ["planned", "proved", "locks"].map(|name| cell["injections"][name].as_u64());
        assert_eq!(counts, [Some(1); 3], "{:?}", injections(&bench, &cell));
    }
}
