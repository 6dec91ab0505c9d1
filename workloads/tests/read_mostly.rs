//! The `read-mostly` workload on a real resource store, under real locks.

use std::time::Duration;

use history::event::{Event, EventKind, Outcome, flags};
use serde_json::json;
use workloads::register::guard::Guard;

use crate::support::verdict::aftermath;
use crate::support::{Trial, assert_all_valid, assert_violated, run};

/// A trial in which half of the operations are writes.
fn trial(strategy: &str) -> Trial<'_> {
    let options = json!({ "reads": 0.5, "work": "1ms" });
    Trial::of(strategy, "read-mostly", options)
}

#[test]
fn without_a_lock_reads_are_torn_and_updates_are_lost() {
    let outcomes = run(&trial("control-none"));
    assert_violated(&outcomes, "was overwritten");
    let documents = aftermath(&outcomes).documents.expect("a register");
    assert_ne!(documents[0].torn, [] as [history::event::OpId; 0]);
}

#[test]
fn under_a_lock_readers_see_one_revision() {
    for (strategy, shares) in
        [("control-in-process", true), ("control-witness", true), ("redis-lua", false)]
    {
        let outcomes = run(&trial(strategy).until_granted(300));
        assert_all_valid(&outcomes);
        let documents = aftermath(&outcomes).documents.expect("a register");
        assert!(documents[0].torn.is_empty(), "{strategy}");
        assert!(documents[0].revisions.len() > 20, "{strategy}");
        let readers = |event: &&Event| {
            event.kind == EventKind::AcquireCall && event.flags & flags::READER != 0
        };
        let mut readers = outcomes.events.iter().filter(readers).peekable();
        assert!(readers.peek().is_some(), "{strategy}: no reader");
        assert!(readers.all(|event| (event.flags & flags::SHARED != 0) == shares), "{strategy}");
    }
}

#[test]
fn cas_and_atomic_guards_need_no_lock() {
    for guard in [Guard::Cas, Guard::Atomic] {
        let length = Duration::from_millis(700);
        let outcomes = run(&Trial { guard, length, ..trial("no-lock") });
        assert_all_valid(&outcomes);
        let documents = aftermath(&outcomes).documents.expect("a register");
        assert!(documents[0].torn.is_empty(), "{guard:?}");
        assert!(outcomes.of(Outcome::Granted) > 20, "{guard:?}: {:?}", outcomes.tally);
    }
}
