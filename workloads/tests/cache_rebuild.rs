//! The `cache-rebuild` workload on a real resource store.

use history::event::{EventKind, Outcome, StepOutcome};
use history::verdict::Verdict;
use serde_json::{Value, json};
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, verdict};
use crate::support::{Outcomes, Trial, build, run};

fn trial(strategy: &str, options: Value) -> Trial<'_> {
    Trial::of(strategy, "cache-rebuild", options)
}

/// Options under which a missing lock causes violations.
fn exposed() -> Value {
    build("cache-rebuild", &Value::Null).exposed()
}

fn rebuilds(outcomes: &Outcomes) -> Vec<history::books::Rebuild> {
    aftermath(outcomes).cache.unwrap().into_iter().flat_map(|entry| entry.rebuilds).collect()
}

/// The number of cache hits: operations that never tried to acquire the lock.
fn hits(outcomes: &Outcomes) -> usize {
    let asked = outcomes.events.iter().filter(|event| event.kind == EventKind::AcquireCall).count();
    let finished = outcomes.events.iter().filter(|event| event.kind == EventKind::Finish).count();
    finished - asked
}

#[test]
fn without_a_lock_rebuilds_are_duplicated() {
    let outcomes = run(&trial("control-none", exposed()));
    assert_eq!(verdict(&outcomes), Verdict::Violated);
}

#[test]
fn under_a_lock_one_client_rebuilds_and_the_others_hit() {
    for strategy in ["control-in-process", "redis-lua"] {
        let outcomes = run(&trial(strategy, exposed()).until_granted(1_000));
        assert_eq!(verdict(&outcomes), Verdict::Valid, "{strategy}");
        let rebuilds = rebuilds(&outcomes);
        assert!(rebuilds.len() > 10, "{strategy}: {} rebuilds", rebuilds.len());
        assert!(rebuilds.iter().all(|rebuild| !rebuild.overwrote), "{strategy}");
        assert!(hits(&outcomes) > rebuilds.len(), "{strategy}: {} hits", hits(&outcomes));
    }
}

#[test]
fn stale_values_are_served_during_a_rebuild_if_allowed() {
    let options = json!({ "expire-after": "10ms", "rebuild": "20ms", "others": "stale" });
    let outcomes = run(&trial("redis-lua", options).until_granted(1_001));
    assert_eq!(verdict(&outcomes), Verdict::Valid);
    assert_eq!(outcomes.of(Outcome::Denied), 0, "{:?}", outcomes.tally);
    assert!(outcomes.of(Outcome::Granted) > 1_000, "{:?}", outcomes.tally);

    let answers = outcomes.events.iter().filter(|event| event.kind == EventKind::AcquireReturn);
    let missed = answers.filter(|event| event.outcome == StepOutcome::Fail).count();
    assert!(missed > 0, "no reader met a rebuild");
}

#[test]
fn compare_and_set_does_not_prevent_duplicate_rebuilds() {
    let trial = Trial { guard: Guard::Cas, ..trial("no-lock", exposed()) };
    let outcomes = run(&trial);
    assert_eq!(verdict(&outcomes), Verdict::Violated);
    let rebuilds = rebuilds(&outcomes);
    assert!(rebuilds.iter().all(|rebuild| !rebuild.overwrote), "the register stays right");
    let mut written: Vec<u64> = rebuilds.iter().filter(|r| r.written).map(|r| r.epoch).collect();
    written.sort_unstable();
    let count = written.len();
    written.dedup();
    assert_eq!(written.len(), count, "each version is written once");
}
