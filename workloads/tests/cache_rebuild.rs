//! The `cache-rebuild` workload on a real resource store.

use std::time::Duration;

use results::history::event::{EventKind, Outcome};
use results::history::verdict::Verdict;
use serde_json::{Value, json};
use test_servers::RedisServer;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, findings};
use crate::support::{Outcomes, Trial, left_after_clearing, run};

fn trial(strategy: &str, options: Value) -> Trial<'_> {
    Trial { strategy, workload: "cache-rebuild", options, ..Trial::default() }
}

/// Options under which a missing lock causes violations.
fn exposed() -> Value {
    let entry = workloads::catalog::find("cache-rebuild").unwrap();
    (entry.build)(&Value::Null).unwrap().exposed()
}

fn verdict(outcomes: &Outcomes) -> Verdict {
    findings(outcomes)[0].verdict
}

fn rebuilds(outcomes: &Outcomes) -> Vec<results::history::books::Rebuild> {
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
    let redis = RedisServer::start(&[]);
    let outcomes = run(&redis, &trial("control-none", exposed()));
    assert_eq!(verdict(&outcomes), Verdict::Violated);
}

#[test]
fn under_a_lock_one_client_rebuilds_and_the_others_hit() {
    for strategy in ["control-in-process", "redis-lua"] {
        let redis = RedisServer::start(&[]);
        let outcomes = run(&redis, &trial(strategy, exposed()));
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
    let redis = RedisServer::start(&[]);
    let outcomes = run(&redis, &trial("redis-lua", options));
    assert_eq!(verdict(&outcomes), Verdict::Valid);
    assert_eq!(outcomes.of(Outcome::Denied), 0, "{:?}", outcomes.tally);
    assert!(outcomes.of(Outcome::Granted) > 1_000, "{:?}", outcomes.tally);
}

#[test]
fn compare_and_set_does_not_prevent_duplicate_rebuilds() {
    let trial = Trial { guard: Guard::Cas, ..trial("no-lock", exposed()) };
    let redis = RedisServer::start(&[]);
    let outcomes = run(&redis, &trial);
    assert_eq!(verdict(&outcomes), Verdict::Violated);
    let rebuilds = rebuilds(&outcomes);
    assert!(rebuilds.iter().all(|rebuild| !rebuild.overwrote), "the register stays right");
    let mut written: Vec<u64> = rebuilds.iter().filter(|r| r.written).map(|r| r.epoch).collect();
    written.sort_unstable();
    let count = written.len();
    written.dedup();
    assert_eq!(written.len(), count, "each version is written once");
}

#[test]
fn nothing_is_left_after_clearing() {
    let redis = RedisServer::start(&[]);
    let trial = Trial { length: Duration::from_millis(300), ..trial("control-none", exposed()) };
    let outcomes = run(&redis, &trial);
    assert_eq!(left_after_clearing(&redis, &outcomes), Vec::<String>::new());
}
