//! The `read-mostly` workload on a real resource store, under real locks.

use std::time::Duration;

use results::history::event::{Event, EventKind, Outcome, flags};
use results::history::verdict::Verdict;
use serde_json::json;
use test_servers::RedisServer;
use workloads::register::guard::Guard;

use crate::support::verdict::{aftermath, findings};
use crate::support::{Trial, assert_all_valid, assert_totals_match, left_after_clearing, run};

/// A trial in which half of the operations are writes.
fn trial(strategy: &str) -> Trial<'_> {
    let options = json!({ "reads": 0.5, "work": "1ms" });
    Trial { strategy, workload: "read-mostly", options, ..Trial::default() }
}

#[test]
fn without_a_lock_reads_are_torn_and_updates_are_lost() {
    let redis = RedisServer::start(&[]);
    let outcomes = run(&redis, &trial("control-none"));
    assert_totals_match(&outcomes);
    let finding = &findings(&outcomes)[0];
    assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
    assert!(finding.violations[0].what.contains("was overwritten"), "{finding:?}");
    let documents = aftermath(&outcomes).documents.expect("a register");
    assert!(!documents[0].torn.is_empty());
}

#[test]
fn under_a_lock_readers_see_one_revision() {
    for (strategy, shares) in
        [("control-in-process", true), ("control-witness", true), ("redis-lua", false)]
    {
        let redis = RedisServer::start(&[]);
        let outcomes = run(&redis, &trial(strategy));
        assert_totals_match(&outcomes);
        assert_all_valid(&outcomes);
        let documents = aftermath(&outcomes).documents.expect("a register");
        assert!(documents[0].torn.is_empty(), "{strategy}");
        assert!(documents[0].revisions.len() > 20, "{strategy}");
        let readers = |event: &&Event| {
            event.kind == EventKind::AcquireCall && event.flags & flags::READER != 0
        };
        let mut readers = outcomes.events.iter().filter(readers);
        assert!(readers.all(|event| (event.flags & flags::SHARED != 0) == shares), "{strategy}");
    }
}

#[test]
fn cas_and_atomic_guards_need_no_lock() {
    for guard in [Guard::Cas, Guard::Atomic] {
        let redis = RedisServer::start(&[]);
        let length = Duration::from_millis(700);
        let outcomes = run(&redis, &Trial { guard, length, ..trial("no-lock") });
        assert_totals_match(&outcomes);
        assert_all_valid(&outcomes);
        let documents = aftermath(&outcomes).documents.expect("a register");
        assert!(documents[0].torn.is_empty(), "{guard:?}");
        assert!(outcomes.of(Outcome::Granted) > 20, "{guard:?}: {:?}", outcomes.tally);
    }
}

#[test]
fn nothing_is_left_after_clearing() {
    let redis = RedisServer::start(&[]);
    let length = Duration::from_millis(300);
    let outcomes = run(&redis, &Trial { length, ..trial("control-none") });
    assert_eq!(left_after_clearing(&redis, &outcomes), Vec::<String>::new());
}
