//! The `order-states` workload on a real resource store, under real locks.

use history::event::Outcome;
use history::verdict::Verdict;
use serde_json::json;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, findings};
use crate::support::{Trial, assert_all_valid, run};

#[test]
fn without_a_lock_orders_are_paid_twice() {
    let outcomes = run(&Trial::of("control-none", "order-states", json!({})));
    let finding = &findings(&outcomes)[0];
    assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
    let (_, current) = finding.violations[0].what.split_once("it was already ").unwrap();
    assert!(current.contains(" by operation"), "{finding:?}");
    assert_ne!(finding.violations[0].evidence, [] as [history::event::Event; 0]);
}

#[test]
fn under_a_lock_no_transition_starts_from_a_stale_state() {
    for strategy in ["control-in-process", "redis-lua"] {
        let options = json!({ "orders": 2, "work": "100us" });
        let outcomes = run(&Trial::of(strategy, "order-states", options));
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
        let outcomes = run(&Trial::guarded(guard, "order-states", json!({ "work": "200us" })));
        assert_all_valid(&outcomes);
        assert!(outcomes.of(Outcome::Granted) > 50, "{guard:?}: {:?}", outcomes.tally);
    }
}
