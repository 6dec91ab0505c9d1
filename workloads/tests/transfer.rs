//! The `transfer` workload between two real resources, under real strategies, with two locks per
//! transfer.

use std::collections::HashMap;
use std::time::Duration;

use history::event::{EventKind, OpId, Outcome, StepOutcome};
use serde_json::json;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, history};
use crate::support::{Outcomes, Trial, assert_all_valid, assert_violated, build, run};

#[test]
fn without_a_lock_balances_are_overwritten() {
    let options = json!({ "accounts": 2, "work": "2ms" });
    let outcomes = run(&Trial::of("control-none", "transfer", options));
    assert_violated(&outcomes, "and wrote");
}

#[test]
fn under_two_locks_the_total_balance_is_conserved() {
    for strategy in ["control-in-process", "redis-lua", "control-flock", "control-witness"] {
        let options = json!({ "accounts": 5, "work": "100us" });
        let outcomes = run(&Trial::of(strategy, "transfer", options));
        assert_all_valid(&outcomes);
        assert!(outcomes.of(Outcome::Granted) > 20, "{strategy}: {:?}", outcomes.tally);
        assert_two_holds_each(&outcomes);
        if outcomes.of(Outcome::Cancelled) + outcomes.of(Outcome::Unknown) == 0 {
            let accounts = aftermath(&outcomes).accounts.expect("a register");
            assert_eq!(accounts.iter().map(|account| account.balance).sum::<i64>(), 5_000);
        }
    }
}

/// Asserts that each completed transfer held two different locks, and that no two holds of a lock
/// overlap.
fn assert_two_holds_each(outcomes: &Outcomes) {
    let history = history(outcomes);
    let mut keys = HashMap::<OpId, Vec<u32>>::new();
    for hold in history.holds() {
        keys.entry(hold.op).or_default().push(hold.key);
    }
    let granted = |event: &&history::event::Event| {
        event.kind == EventKind::Finish && event.arg == Outcome::Granted as u64
    };
    for event in outcomes.events.iter().filter(granted) {
        let held = &keys[&event.op];
        assert!(held.len() == 2 && held[0] != held[1], "{held:?}");
    }
    for pair in history.holds().windows(2).filter(|pair| pair[0].key == pair[1].key) {
        assert!(pair[0].end() <= pair[1].start, "{pair:?}");
    }
}

#[test]
fn cas_guard_needs_no_lock() {
    let outcomes =
        run(&Trial::guarded(Guard::Cas, "transfer", json!({ "accounts": 4, "work": "200us" })));
    assert_all_valid(&outcomes);
    assert!(outcomes.of(Outcome::Granted) > 50, "{:?}", outcomes.tally);
}

#[test]
fn atomic_guard_is_unsupported_across_two_resources() {
    let transfer = build("transfer", &json!({}));
    assert!(transfer.supports(Guard::Atomic).is_err_and(|reason| reason.contains("two resources")));
}

#[test]
fn cancelled_transfer_releases_both_locks() {
    let trial = Trial {
        strategy: "redis-lua",
        workload: "transfer",
        options: json!({ "accounts": 2, "work": "10s" }),
        workers: 2,
        // A timeout must not coincide with the end of the trial.
        patience: Duration::from_mins(1),
        ..Trial::default()
    };
    let outcomes = run(&trial.lasting(Duration::from_secs(2)));
    assert_eq!(outcomes.of(Outcome::Cancelled), 2);
    let of = |kind| {
        let ok = move |event: &&history::event::Event| {
            event.kind == kind && event.outcome == StepOutcome::Ok
        };
        outcomes.events.iter().filter(ok).map(|event| event.key).collect::<Vec<_>>()
    };
    assert_eq!(of(EventKind::AcquireReturn), [0, 1]);
    assert_eq!(of(EventKind::ReleaseReturn), [1, 0]);
}
