//! The `scheduled-job` workload on a real resource store, under real locks.

use std::time::Duration;

use history::event::Outcome;
use serde_json::json;
use workloads::register::guard::Guard;

use crate::support::verdict::aftermath;
use crate::support::{Trial, assert_all_valid, assert_violated, build, run};

#[test]
fn without_a_lock_a_tick_runs_twice() {
    let options = json!({ "every": "20ms", "work": "2ms" });
    let outcomes = run(&Trial::of("control-none", "scheduled-job", options));
    assert_violated(&outcomes, "at the same time");
}

#[test]
fn under_a_lock_every_tick_runs_once() {
    for strategy in ["control-in-process", "redis-lua"] {
        let options = json!({ "jobs": 2, "every": "20ms", "work": "1ms" });
        let outcomes = run(&Trial::of(strategy, "scheduled-job", options));
        assert_all_valid(&outcomes);
        assert!(outcomes.of(Outcome::Refused) > 0, "{strategy} turned nobody away");
        for job in aftermath(&outcomes).jobs.expect("a register") {
            // Runs that were cancelled at the end of the trial have no effect, and others may begin
            // the same tick.
            let ticks = job.runs.iter().filter(|run| run.ended.is_some()).map(|run| run.tick);
            let ticks: Vec<u64> = ticks.collect();
            assert!(ticks.len() > 5, "{strategy}: {ticks:?}");
            assert!(ticks.is_sorted_by(|one, next| one < next), "{strategy}: {ticks:?}");
        }
    }
}

#[test]
fn cas_and_atomic_guards_need_no_lock() {
    for guard in [Guard::Cas, Guard::Atomic] {
        let outcomes =
            run(&Trial::guarded(guard, "scheduled-job", json!({ "every": "10ms", "work": "2ms" })));
        assert_all_valid(&outcomes);
        assert!(outcomes.of(Outcome::Granted) > 5, "{guard:?}: {:?}", outcomes.tally);
    }
}

#[test]
fn without_the_marker_a_short_job_runs_on_each_node_in_turn() {
    let options = json!({ "every": "100ms", "skew": "50ms", "marker": false });
    let patience = Duration::ZERO;
    let trial = Trial { patience, ..Trial::of("redis-lua", "scheduled-job", options) };
    let outcomes = run(&trial.until_granted(20));
    assert_violated(&outcomes, "and afterwards by");
}

#[test]
fn a_lock_that_is_kept_beyond_the_skew_runs_each_tick_once() {
    let options =
        json!({ "every": "1s", "skew": "20ms", "marker": false, "lock-at-least-for": "900ms" });
    let length = Duration::from_millis(3500);
    let lease = Duration::from_secs(10);
    let patience = Duration::ZERO;
    let trial = Trial { lease, patience, ..Trial::of("redis-lua", "scheduled-job", options) };
    let outcomes = run(&trial.lasting(length));
    assert_all_valid(&outcomes);
    let ran = outcomes.of(Outcome::Granted);
    let skipped = outcomes.of(Outcome::Refused);
    assert!((1..=5).contains(&ran) && skipped >= 7, "{:?}", outcomes.tally);
}

#[test]
fn options_without_the_marker_are_checked() {
    let job = build("scheduled-job", &json!({ "marker": false, "lock-at-least-for": "3s" }));
    assert_eq!(job.work(), Duration::from_secs(3), "the lease must be longer");
    assert_eq!(Guard::ALL.map(|guard| job.supports(guard).is_ok()), [true, true, false, false]);
    let entry = workloads::catalog::find("scheduled-job").unwrap();
    assert_eq!((entry.build)(&json!({ "skew": "100ms" })).err().unwrap().path, "skew");
    let saved = json!({ "jobs": 1, "every": "100ms", "work": "1ms" });
    assert_eq!(build("scheduled-job", &json!({})).options(), saved, "saved plans must match");
}
