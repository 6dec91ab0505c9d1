//! The `scheduled-job` workload on a real resource store, under real locks.

use results::history::event::Outcome;
use serde_json::json;
use workloads::register::guard::Guard;

use crate::support::verdict::aftermath;
use crate::support::{Trial, assert_all_valid, assert_violated, run};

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
