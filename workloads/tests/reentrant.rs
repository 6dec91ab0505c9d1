//! Callers that take the lock which they hold, under locks that know their holder and locks that do not.

use std::time::Duration;

use results::history::event::{Event, EventKind, Outcome, StepOutcome, flags};
use results::history::trial::Check;
use results::history::verdict::Verdict;
use serde_json::json;
use test_servers::RedisServer;

use crate::support::verdict::findings_of;
use crate::support::{Outcomes, Trial, assert_conserved, run};

fn trial(strategy: &str) -> Trial<'_> {
    let options = json!({ "work": "1ms" });
    Trial { strategy, workload: "reentrant", options, ..Trial::default() }
}

/// The answers to callers that asked again.
fn answers(outcomes: &Outcomes) -> Vec<&Event> {
    let again =
        |event: &&Event| event.kind == EventKind::AcquireReturn && event.flags & flags::AGAIN != 0;
    outcomes.events.iter().filter(again).collect()
}

#[test]
fn a_reentrant_lock_lets_its_holder_in() {
    for strategy in ["control-in-process", "control-witness", "redisson-lock"] {
        let redis = RedisServer::start(&[]);
        let outcomes = run(&redis, &trial(strategy));
        assert_conserved(&outcomes);
        let answers = answers(&outcomes);
        assert!(answers.len() > 20, "{strategy}: {:?}", outcomes.tally);
        assert!(answers.iter().all(|event| event.outcome == StepOutcome::Ok), "{strategy}");
        let finding = &findings_of(&outcomes, &[Check::MutualExclusion])[0];
        assert_eq!(finding.verdict, Verdict::Valid, "{strategy}: {finding:?}");
    }
}

#[test]
fn any_other_lock_makes_him_wait_for_himself_until_his_lease_is_over() {
    let redis = RedisServer::start(&[]);
    // One caller alone: nobody else takes the lock when its lease has run out.
    let lease = Duration::from_millis(100);
    let outcomes = run(&redis, &Trial { workers: 1, lease, ..trial("redis-lua") });
    assert_conserved(&outcomes);
    let answers = answers(&outcomes);
    assert!(!answers.is_empty(), "{:?}", outcomes.tally);
    let own = |answer: &Event| {
        let mut first = outcomes.events.iter().filter(|event| {
            event.op == answer.op
                && event.kind == EventKind::AcquireReturn
                && event.flags & flags::AGAIN == 0
        });
        first.next().expect("it had the lock").seq
    };
    for answer in answers.iter().filter(|answer| answer.outcome == StepOutcome::Ok) {
        // The server's clock for the lease began after the caller's did, in whole milliseconds.
        assert!(answer.at + 1_000_000 > own(answer), "let in before its own lease was over");
    }
    assert!(outcomes.of(Outcome::Granted) > 0, "{:?}", outcomes.tally);
}

#[test]
fn without_a_lock_callers_meet() {
    let redis = RedisServer::start(&[]);
    let outcomes = run(&redis, &trial("control-none"));
    let finding = &findings_of(&outcomes, &[Check::MutualExclusion])[0];
    assert_eq!(finding.verdict, Verdict::Violated, "{finding:?}");
}
