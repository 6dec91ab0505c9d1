//! The `order-states` workload on a real resource store, under real locks.

use std::time::Duration;

use results::history::event::Outcome;
use results::history::verdict::Verdict;
use serde_json::json;
use test_servers::RedisServer;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, findings};
use crate::support::{Trial, assert_all_valid, assert_totals_match, left_after_clearing, run};

#[test]
fn without_a_lock_orders_are_paid_twice() {
    let redis = RedisServer::start(&[]);
    let trial = Trial { strategy: "control-none", workload: "order-states", ..Trial::default() };
    let outcomes = run(&redis, &trial);
    assert_totals_match(&outcomes);
    let finding = &findings(&outcomes)[0];
    assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
    let (_, current) = finding.violations[0].what.split_once("it was already ").unwrap();
    assert!(current.contains(" by operation"), "{finding:?}");
    assert!(!finding.violations[0].evidence.is_empty());
}

#[test]
fn under_a_lock_no_transition_starts_from_a_stale_state() {
    for strategy in ["control-in-process", "redis-lua"] {
        let redis = RedisServer::start(&[]);
        let options = json!({ "orders": 2, "work": "100us" });
        let trial = Trial { strategy, workload: "order-states", options, ..Trial::default() };
        let outcomes = run(&redis, &trial);
        assert_totals_match(&outcomes);
        assert_all_valid(&outcomes);
        assert!(outcomes.of(Outcome::Refused) > 0, "{strategy} turned nobody away");
        let files = aftermath(&outcomes).orders.expect("a register");
        let steps: Vec<_> = files.iter().flat_map(|file| &file.transitions).collect();
        for state in 1..=4 {
            assert!(steps.iter().any(|step| step.to == state), "{strategy}: none became {state}");
        }
    }
}

#[test]
fn cas_and_atomic_guards_need_no_lock() {
    for guard in [Guard::Cas, Guard::Atomic] {
        let redis = RedisServer::start(&[]);
        let trial = Trial {
            strategy: "no-lock",
            workload: "order-states",
            options: json!({ "work": "200us" }),
            guard,
            length: Duration::from_millis(700),
            ..Trial::default()
        };
        let outcomes = run(&redis, &trial);
        assert_totals_match(&outcomes);
        assert_all_valid(&outcomes);
        assert!(outcomes.of(Outcome::Granted) > 50, "{guard:?}: {:?}", outcomes.tally);
    }
}

#[test]
fn nothing_is_left_after_clearing() {
    let redis = RedisServer::start(&[]);
    let length = Duration::from_millis(300);
    let trial = Trial { workload: "order-states", length, ..Trial::default() };
    assert_eq!(left_after_clearing(&redis, &run(&redis, &trial)), Vec::<String>::new());
}
