//! The `rate-limit` workload on a real resource store.

use std::time::Duration;

use history::event::{EventKind, Outcome, StepOutcome};
use history::trial::TrialFacts;
use history::verdict::Verdict;
use serde_json::{Value, json};
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, history, verdict};
use crate::support::{Outcomes, Trial, build, run};

const ALGORITHMS: [&str; 3] = ["fixed", "sliding-log", "token-bucket"];

fn trial(strategy: &str, options: Value) -> Trial<'_> {
    Trial::of(strategy, "rate-limit", options).until_granted(20)
}

/// Options under which a missing lock causes violations.
fn exposed(algorithm: &str) -> Value {
    build("rate-limit", &json!({ "algorithm": algorithm })).exposed()
}

fn admitted(outcomes: &Outcomes) -> usize {
    aftermath(outcomes).admissions.unwrap().iter().map(|set| set.admitted.len()).sum()
}

#[test]
fn without_a_lock_the_limit_is_exceeded() {
    for algorithm in ALGORITHMS {
        let outcomes = run(&trial("control-none", exposed(algorithm)));
        assert_eq!(verdict(&outcomes), Verdict::Violated, "{algorithm}");
    }
}

#[test]
fn under_a_lock_the_limit_holds() {
    for algorithm in ALGORITHMS {
        for strategy in ["control-in-process", "redis-lua"] {
            let outcomes = run(&trial(strategy, exposed(algorithm)));
            assert_eq!(verdict(&outcomes), Verdict::Valid, "{strategy} {algorithm}");
            assert!(outcomes.of(Outcome::Refused) > 0, "{strategy} {algorithm}: nobody refused");
            assert!(admitted(&outcomes) > 10, "{strategy} {algorithm}: {}", admitted(&outcomes));
        }
    }
}

#[test]
fn cas_and_atomic_guards_need_no_lock() {
    for algorithm in ALGORITHMS {
        for guard in [Guard::Cas, Guard::Atomic] {
            let trial = Trial { guard, ..trial("no-lock", exposed(algorithm)) };
            let outcomes = run(&trial);
            assert_eq!(verdict(&outcomes), Verdict::Valid, "{algorithm} {guard:?}");
            assert!(admitted(&outcomes) > 10, "{algorithm} {guard:?}: {}", admitted(&outcomes));
        }
    }
}

#[test]
fn under_a_lock_no_request_is_rejected_below_the_limit() {
    for algorithm in ALGORITHMS {
        let outcomes = run(&trial("control-in-process", exposed(algorithm)));
        let facts =
            TrialFacts { window_end: 1_000_000_000, workers: 8, ..TrialFacts::new("r", "c") };
        let collector = results::check::collector::MetricsCollector::new(&facts).unwrap();
        let admission = collector.finish(&history(&outcomes)).0.admission.unwrap();
        assert_eq!(admission.wrongly_refused, Some(0), "{algorithm}: {admission:?}");
        assert!(admission.refused > 0 && admission.admitted > 0, "{algorithm}: {admission:?}");
    }
}

fn lapse() -> Value {
    json!({
        "users": 2, "limit": 1, "window": "50ms", "algorithm": "sliding-log", "mode": "lapse", "work": "1ms"
    })
}

#[test]
fn expiring_lock_admits_one_request_per_window() {
    for strategy in ["redis-set-nx", "redis-lua"] {
        let outcomes = run(&Trial { enough: (Outcome::Denied, 200), ..trial(strategy, lapse()) });
        assert_eq!(verdict(&outcomes), Verdict::Valid, "{strategy}");
        let admitted = admitted(&outcomes) as u64;
        // Two users, each admitted once per 50 ms.
        let times = || outcomes.events.iter().map(|event| event.at);
        let windows = (times().max().unwrap() - times().min().unwrap()) / 50_000_000 + 1;
        assert!((10..=2 * windows).contains(&admitted), "{strategy}: {admitted} in {windows}");
        assert!(outcomes.of(Outcome::Denied) > 100, "{strategy}: {:?}", outcomes.tally);
        let of = |kind| outcomes.events.iter().filter(|event| event.kind == kind).count();
        assert_eq!(of(EventKind::ReleaseCall), 0, "{strategy}: nothing is given back");
        let granted = outcomes.events.iter().filter(|event| {
            event.kind == EventKind::AcquireReturn && event.outcome == StepOutcome::Ok
        });
        assert_eq!(of(EventKind::Lapse), granted.count(), "{strategy}: each grant lapses");
    }
}

#[test]
fn lapse_mode_without_a_lock_exceeds_the_limit() {
    let outcomes = run(&trial("control-none", lapse()));
    assert_eq!(verdict(&outcomes), Verdict::Violated);
}

#[test]
fn cancelled_operation_leaves_its_lock_to_expire() {
    let mut options = lapse();
    options["work"] = "10s".into();
    let trial = Trial { workers: 2, caller: Caller::Deadline, ..trial("redis-lua", options) };
    let outcomes = run(&trial.lasting(Duration::from_secs(2)));
    let of = |kind| outcomes.events.iter().filter(|event| event.kind == kind).count();
    assert!(of(EventKind::Lapse) > 0, "{:?}", outcomes.tally);
    assert_eq!(of(EventKind::ReleaseCall), 0);
}

#[test]
fn validation_errors_name_the_option() {
    let entry = workloads::catalog::find("rate-limit").unwrap();
    let path = |options: Value| (entry.build)(&options).err().map(|error| error.path);
    assert_eq!(path(json!({ "mode": "lapse" })), Some("limit".to_owned()));
    assert_eq!(path(json!({ "mode": "lapse", "limit": 1 })), Some("algorithm".to_owned()));
    assert_eq!(path(json!({ "window": "10us" })), Some("window".to_owned()));
    assert_eq!(path(lapse()), None);
}
