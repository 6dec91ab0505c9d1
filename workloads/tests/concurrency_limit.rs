//! The `concurrency-limit` workload on a real resource store, under real locks.

use std::time::Duration;

use history::event::Outcome;
use history::verdict::Verdict;
use serde_json::json;
use workloads::register::guard::Guard;

use crate::support::verdict::{findings, findings_of};
use crate::support::{Trial, assert_all_valid, run};

/// Eight clients and a limit of three.
fn trial(strategy: &str) -> Trial<'_> {
    let options = json!({ "limit": 3, "work": "2ms" });
    Trial::of(strategy, "concurrency-limit", options)
}

const PERMITS: history::trial::Check = history::trial::Check::PermitOverIssue { limit: 3 };

#[test]
fn without_a_lock_the_limit_is_exceeded() {
    let outcomes = run(&trial("control-none"));
    for finding in [findings(&outcomes), findings_of(&outcomes, &[PERMITS])].concat() {
        assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
        assert_ne!(finding.violations[0].evidence, [] as [history::event::Event; 0]);
    }
}

#[test]
fn there_are_never_more_holders_than_permits() {
    for strategy in ["control-in-process", "control-witness"] {
        let outcomes = run(&trial(strategy));
        assert_all_valid(&outcomes);
        let finding = &findings_of(&outcomes, &[PERMITS])[0];
        assert_eq!(finding.verdict, Verdict::Valid, "{strategy}: {finding:?}");
        assert!(outcomes.of(Outcome::Granted) > 50, "{strategy}: {:?}", outcomes.tally);
    }
}

#[test]
fn atomic_guard_needs_no_lock() {
    let guard = Guard::Atomic;
    let length = Duration::from_millis(700);
    let outcomes = run(&Trial { guard, length, ..trial("no-lock") });
    assert_all_valid(&outcomes);
    assert!(outcomes.of(Outcome::Granted) > 50, "{:?}", outcomes.tally);
}
