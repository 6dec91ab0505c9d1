//! `expire-session` waits for an agent that has no session.

use itertools::Itertools as _;

use crate::support::faulted::{injections, measured};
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
            "measure: 8s",
            "gates: []",
        ]));
        let mut all = injections(&bench, &cell);
        all.retain(|injection| injection["missed"].is_null());
        assert!(all.iter().all(|injection| injection["unproved"].is_null()), "{all:#?}");
        let mut targets = all.iter().map(|injection| injection["target"].as_str());
        assert!(!targets.all_unique(), "no agent was hit twice: {all:#?}");
    }
}

#[test]
fn on_postgres() {
    waits_for_a_session("postgres-advisory-lock");
}

mod slow {
    use super::*;

    #[test]
    fn on_etcd() {
        waits_for_a_session("etcd-mutex");
    }

    #[test]
    fn on_mysql() {
        waits_for_a_session("mysql-get-lock");
    }

    #[test]
    fn on_zookeeper() {
        waits_for_a_session("zookeeper-mutex");
    }
}
