//! Clients that acquire a lock that they already hold, with reentrant and non-reentrant locks.

use std::time::Duration;

use history::event::{Event, EventKind, Outcome, StepOutcome, flags};
use history::trial::Check;
use history::verdict::Verdict;
use serde_json::json;

use crate::support::verdict::findings_of;
use crate::support::{Outcomes, Trial, run};

fn trial(strategy: &str) -> Trial<'_> {
    let options = json!({ "work": "1ms" });
    Trial::of(strategy, "reentrant", options)
}

/// The results of the nested acquires.
fn answers(outcomes: &Outcomes) -> Vec<&Event> {
    let again =
        |event: &&Event| event.kind == EventKind::AcquireReturn && event.flags & flags::AGAIN != 0;
    outcomes.events.iter().filter(again).collect()
}

#[test]
fn reentrant_lock_grants_nested_acquires() {
    for strategy in ["control-in-process", "control-witness", "redisson-lock"] {
        let outcomes = run(&trial(strategy));
        let answers = answers(&outcomes);
        assert!(answers.len() > 20, "{strategy}: {:?}", outcomes.tally);
        assert!(answers.iter().all(|event| event.outcome == StepOutcome::Ok), "{strategy}");
        let finding = &findings_of(&outcomes, &[Check::MutualExclusion])[0];
        assert_eq!(finding.verdict, Verdict::Valid, "{strategy}: {finding:?}");
    }
}

#[test]
fn non_reentrant_lock_blocks_its_holder_until_the_lease_expires() {
    // A single client, so that no other acquires the lock when its lease expires.
    let lease = Duration::from_millis(100);
    let outcomes = run(&Trial { workers: 1, lease, ..trial("redis-lua") }.until_granted(1));
    let answers = answers(&outcomes);
    assert!(!answers.is_empty(), "{:?}", outcomes.tally);
    let outer_lease_end = |answer: &Event| {
        let mut first = outcomes.events.iter().filter(|event| {
            event.op == answer.op
                && event.kind == EventKind::AcquireReturn
                && event.flags & flags::AGAIN == 0
        });
        first.next().expect("it had the lock").seq
    };
    for answer in answers.iter().filter(|answer| answer.outcome == StepOutcome::Ok) {
        // The server starts the lease after the client does, but counts in whole milliseconds.
        assert!(
            answer.at + 1_000_000 > outer_lease_end(answer),
            "let in before its own lease was over"
        );
    }
    assert!(outcomes.of(Outcome::Granted) > 0, "{:?}", outcomes.tally);
}

#[test]
fn without_a_lock_holds_overlap() {
    let outcomes = run(&trial("control-none"));
    let finding = &findings_of(&outcomes, &[Check::MutualExclusion])[0];
    assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
}
