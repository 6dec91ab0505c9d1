//! The `scheduled-job` workload on a real resource store, under real locks.

use std::time::Duration;

use results::history::event::Outcome;
use results::history::verdict::Verdict;
use serde_json::json;
use test_servers::RedisServer;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, findings};
use crate::support::{Trial, assert_all_valid, assert_totals_match, left_after_clearing, run};

#[test]
fn without_a_lock_a_tick_runs_twice() {
    let redis = RedisServer::start(&[]);
    let options = json!({ "every": "20ms", "work": "2ms" });
    let trial =
        Trial { strategy: "control-none", workload: "scheduled-job", options, ..Trial::default() };
    let outcomes = run(&redis, &trial);
    assert_totals_match(&outcomes);
    let finding = &findings(&outcomes)[0];
    assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
    assert!(finding.violations[0].what.contains("at the same time"), "{finding:?}");
    assert!(!finding.violations[0].evidence.is_empty());
}

#[test]
fn under_a_lock_every_tick_runs_once() {
    for strategy in ["control-in-process", "redis-lua"] {
        let redis = RedisServer::start(&[]);
        let options = json!({ "jobs": 2, "every": "20ms", "work": "1ms" });
        let trial = Trial { strategy, workload: "scheduled-job", options, ..Trial::default() };
        let outcomes = run(&redis, &trial);
        assert_totals_match(&outcomes);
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
        let redis = RedisServer::start(&[]);
        let trial = Trial {
            strategy: "no-lock",
            workload: "scheduled-job",
            options: json!({ "every": "10ms", "work": "2ms" }),
            guard,
            length: Duration::from_millis(700),
            ..Trial::default()
        };
        let outcomes = run(&redis, &trial);
        assert_totals_match(&outcomes);
        assert_all_valid(&outcomes);
        assert!(outcomes.of(Outcome::Granted) > 5, "{guard:?}: {:?}", outcomes.tally);
    }
}

#[test]
fn nothing_is_left_after_clearing() {
    let redis = RedisServer::start(&[]);
    let length = Duration::from_millis(300);
    let trial = Trial { workload: "scheduled-job", length, ..Trial::default() };
    assert_eq!(left_after_clearing(&redis, &run(&redis, &trial)), Vec::<String>::new());
}
