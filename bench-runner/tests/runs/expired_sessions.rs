//! `expire-session` waits for an agent that has no session.

use crate::support::faulted::{injections, measured, proved};
use crate::support::single::scenario;

/// Injects much more often than the idle clients of `strategy` open new sessions.
fn waits_for_a_session(strategy: &str) {
    for point in ["", ", point: after-grant"] {
        let (bench, cell) = measured(&scenario(&[
            &format!("strategies: [{strategy}]"),
            &format!("faults: [expire-session: {{ at: 100ms, every: 100ms{point} }}]"),
            "workloads: [lock-only: { keys: 1, hold: 5ms }]",
            "load: [closed: { think: 300ms }]",
            "clients: { agents: 2, instances: 2, workers: 1 }",
            "lock: { lease: { renewed: 5s }, acquire-timeout: 3s }",
            "measure: 5s",
            "gates: []",
        ]));
        let all = injections(&bench, &cell);
        assert!(all.iter().all(|injection| injection["unproved"].is_null()), "{all:#?}");
        assert!(proved(&cell).0 > 2, "an agent was hit again: {all:#?}");
    }
}

#[test]
fn on_mysql() {
    waits_for_a_session("mysql-get-lock");
}

#[test]
fn on_postgres() {
    waits_for_a_session("postgres-advisory-lock");
}

#[test]
fn on_etcd() {
    waits_for_a_session("etcd-mutex");
}

#[test]
fn on_zookeeper() {
    waits_for_a_session("zookeeper-mutex");
}
