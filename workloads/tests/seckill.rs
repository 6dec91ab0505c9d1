//! The flash sale on a real resource store, under real locks.

use std::collections::HashSet;
use std::time::Duration;

use history::books::Pool;
use history::event::{EventKind, OpId, Outcome, StepOutcome};
use serde_json::json;
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::support::verdict::aftermath;
use crate::support::{Outcomes, Trial, run};

fn pools(outcomes: &Outcomes) -> Vec<Pool> {
    aftermath(outcomes).pools.expect("a register")
}

/// Units sold beyond the stock, and units sold but not deducted from it.
fn anomalies(pools: &[Pool]) -> (i64, i64) {
    pools.iter().fold((0, 0), |(oversold, lost), pool| {
        let sold = i64::try_from(pool.takings.len()).expect("few orders");
        (oversold + (sold - pool.initial).max(0), lost + (sold - (pool.initial - pool.remaining)))
    })
}

/// Asserts that every confirmed write stored an order, and that every order comes from a confirmed
/// write or one with an unknown outcome.
fn assert_orders_are_the_writes(outcomes: &Outcomes, pools: &[Pool]) {
    let written: HashSet<OpId> = outcomes
        .events
        .iter()
        .filter(|event| event.kind == EventKind::Write && event.outcome == StepOutcome::Ok)
        .map(|event| event.op)
        .collect();
    let ordered: HashSet<OpId> = pools.iter().flat_map(|pool| pool.takings.clone()).collect();
    assert!(written.is_subset(&ordered), "confirmed and not ordered");
    // A write that was cancelled in flight may have been applied.
    let unsure = outcomes.of(Outcome::Cancelled) + outcomes.of(Outcome::Unknown);
    assert!(ordered.difference(&written).count() as u64 <= unsure, "ordered and not confirmed");
}

#[test]
fn without_a_lock_units_are_sold_twice() {
    let outcomes = run(&Trial { strategy: "control-none", ..Trial::default() });
    let pools = pools(&outcomes);
    assert_orders_are_the_writes(&outcomes, &pools);
    let (oversold, lost) = anomalies(&pools);
    assert!(oversold + lost > 0, "nothing went wrong in {} sales", outcomes.of(Outcome::Granted));
}

#[test]
fn under_a_lock_every_unit_is_sold_once() {
    for strategy in ["control-in-process", "redis-lua"] {
        let trial = Trial {
            strategy,
            options: json!({ "items": 2, "stock": 20, "work": "100us" }),
            caller: Caller::Deadline,
            ..Trial::default()
        };
        let outcomes = run(&trial);
        let pools = pools(&outcomes);
        assert_orders_are_the_writes(&outcomes, &pools);
        assert_eq!(anomalies(&pools), (0, 0), "{strategy}");
        assert!(pools.len() > 4, "{strategy} sold {} rounds", pools.len());
        assert!(outcomes.of(Outcome::Refused) > 0, "{strategy} turned nobody away");
        let out = pools.iter().filter(|pool| pool.exhausted).collect::<Vec<_>>();
        assert!(!out.is_empty(), "{strategy}: no round sold out");
        assert!(out.iter().all(|pool| pool.remaining == 0 && pool.sold_out_after.is_some()));
    }
}

#[test]
fn cas_and_atomic_guards_need_no_lock() {
    for guard in [Guard::Cas, Guard::Atomic] {
        let outcomes =
            run(&Trial::guarded(guard, "seckill", json!({ "stock": 50, "work": "200us" })));
        let pools = pools(&outcomes);
        assert_orders_are_the_writes(&outcomes, &pools);
        assert_eq!(anomalies(&pools), (0, 0), "{guard:?}");
        assert!(outcomes.of(Outcome::Granted) > 50, "{guard:?}: {:?}", outcomes.tally);
    }
}

#[test]
fn sale_ends_after_the_configured_rounds() {
    let trial = Trial {
        options: json!({ "stock": 5, "work": "0ms", "rounds": 3 }),
        length: Duration::from_millis(500),
        ..Trial::default()
    };
    let outcomes = run(&trial.until_granted(15));
    let pools = pools(&outcomes);
    let names: Vec<&str> = pools.iter().map(|pool| pool.name.as_str()).collect();
    assert_eq!(names, ["item 0, round 1", "item 0, round 2", "item 0, round 3"]);
    assert_eq!(outcomes.of(Outcome::Granted), 15);
}

#[test]
fn cancelled_operation_releases_its_lock() {
    let trial = Trial {
        strategy: "redis-lua",
        options: json!({ "work": "10s" }),
        workers: 2,
        // A timeout must not coincide with the end of the trial.
        patience: Duration::from_mins(1),
        ..Trial::default()
    };
    let outcomes = run(&trial.lasting(Duration::from_secs(2)));
    assert_eq!(outcomes.of(Outcome::Cancelled), 2);
    let granted = outcomes
        .events
        .iter()
        .find(|event| event.kind == EventKind::AcquireReturn && event.outcome == StepOutcome::Ok);
    let op = granted.expect("one of them held the lock").op;
    let released = outcomes.events.iter().any(|event| {
        event.op == op && event.kind == EventKind::ReleaseReturn && event.outcome == StepOutcome::Ok
    });
    assert!(released, "the lock was left behind");
}
