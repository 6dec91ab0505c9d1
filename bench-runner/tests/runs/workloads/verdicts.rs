//! Stuck locks do not pass, and healthy runs do not fail.

use crate::support::faulted::{count, proved};
use crate::support::single::{assert_reported, run};

#[test]
fn leftover_hold_that_blocks_others_is_a_violation_without_recovery() {
    // The connection reset happens during the first hold, whose release then fails.
    let (bench, cell) = run(
        1,
        &[
            "strategies: [redisson-lock]",
            "workloads: [lock-only: { keys: 1, hold: 1s }]",
            "clients: { instances: 3, workers: 1 }",
            "lock: { lease: 3s, patience: 3s }",
            "faults: [partition: { how: reset, at: 400ms, for: 20ms, agents: all }]",
            "measure: 4s",
            "gates: [recovery.max <= 2s]",
        ],
    );
    assert_eq!((&cell["verdict"], count(&cell, "phantom-hold")), (&"violated".into(), 1));
    assert_eq!(cell["injections"]["stuck"], 1);
    assert_reported(&bench, "text", "2 clients locked out");
}

#[test]
fn postgres_stays_fair_when_acquires_time_out() {
    let (_, cell) = run(
        0,
        &[
            "strategies: [postgres-advisory-lock]",
            "workloads: [lock-only: { keys: 1, hold: 5ms }]",
            "load: [closed: { think: 20ms }]",
            "clients: { instances: 2, workers: 8 }",
            "lock: { patience: 50ms }",
            "measure: 4s",
        ],
    );
    assert!(cell["outcomes"]["denied"].as_u64() > Some(0), "{cell}");
    assert_eq!(cell["violations"]["phantom-hold"]["verdict"], "valid");
}

#[test]
fn the_expiring_queue_of_the_redisson_fair_lock_is_shown_and_not_counted() {
    let (_, cell) = run(0, &["strategies: [redisson-fair-lock]", "gates: []"]);
    assert!(cell["violations"]["fifo-inversion"]["exposures"].as_u64() > Some(0));
    assert!(!cell["counted"].as_array().unwrap().contains(&"fifo-inversion".into()));
}

#[test]
fn a_dead_minority_is_an_outage_only_for_a_lock_that_needs_every_node() {
    let (bench, redlock) = run(
        0,
        &[
            "strategies: [redlock: { node-timeout: 1s }, redisson-multi-lock]",
            "workloads: [lock-only: { keys: 1, hold: 1500ms }]",
            "lock: { lease: 5s, patience: 2s }",
            "backends: { redis-quorum: { managed: { nodes: 3 } } }",
            "faults: [kill-server: { at: 1s }]",
            "measure: 3s",
            "gates: [violations == 0 where strategy == redlock]",
        ],
    );
    assert_eq!(proved(&redlock), (1, 1));
    assert_eq!(proved(&bench.run_json()["cells"][1]), (1, 0));
}

#[test]
fn zookeeper_session_expiry_works_without_an_injection_point() {
    let (_, cell) = run(
        0,
        &[
            "strategies: [zookeeper-mutex]",
            "workloads: [lock-only: { keys: 1, hold: 300ms }]",
            "lock: { lease: 10s }",
            "backends: { zookeeper: { managed: { nodes: 1 } } }",
            "faults: [expire-session: { at: 400ms }]",
            "trials: 4",
            "gates: []",
        ],
    );
    assert_eq!(proved(&cell).0, 4);
}

#[test]
fn lack_of_contention_fails_only_a_written_gate() {
    let own =
        "workloads: [lock-only: { pick: own, hold: 1ms }, lock-only: { pick: own, hold: 0ms }]";
    let (bench, cell) = run(0, &[own]);
    assert_eq!(cell["verdict"], "unknown");
    for format in ["text", "markdown", "junit"] {
        assert_reported(&bench, format, "safety was not exercised in 2 cells");
    }
    for command in ["gate", "judge"] {
        let ended = bench.command(&[command, "runs/latest"]).ends();
        assert!(ended.code == Some(0) && ended.stdout.contains("not exercised"), "{ended:?}");
    }
    run(
        0,
        &[
            "workloads: [seckill, rate-limit, cache-rebuild]",
            "clients: { instances: 1, workers: 1 }",
            "measure: 500ms",
        ],
    );
    run(1, &[own, "gates: [violations == 0 where fault == none]"]);
}
