//! Operations that acquire several locks: one hold per lock, combined into a single operation.

use history::aftermath::Aftermath;
use history::event::{Event, EventKind, OpId, Outcome, StepOutcome};
use history::operation::Operation;
use history::writer::HistoryWriter;
use results::analysis::assemble::assemble;
use results::analysis::checker::History;

use crate::facts;
use crate::header::header;

const OP: OpId = OpId::new(3, 0);

/// An event of [`OP`] on the lock `key`.
fn event(at: u64, key: u32, kind: EventKind, outcome: StepOutcome) -> Event {
    Event { at, op: OP, key, kind, outcome, flags: 0, arg: 0, seq: 0 }
}

fn ok(at: u64, key: u32, kind: EventKind) -> Event {
    event(at, key, kind, StepOutcome::Ok)
}

fn finish(at: u64, key: u32, outcome: Outcome) -> Event {
    Event { arg: outcome as u64, ..ok(at, key, EventKind::Finish) }
}

fn assembled(events: &[Event]) -> (History, Operation) {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("history-0.lbh");
    let mut writer = HistoryWriter::create(&path, &header(0)).unwrap();
    for event in events {
        writer.push(*event);
    }
    writer.finish().unwrap();
    let facts = facts::of(&["history-0.lbh"], 4);
    let mut operations = Vec::new();
    let history = assemble(directory.path(), &facts, Aftermath::default(), &mut |operation| {
        operations.push(*operation);
    })
    .unwrap();
    assert_eq!(operations.len(), 1);
    (history, operations[0])
}

/// An operation that acquires lock 1 and then lock 4. Its start event has the key `first`.
fn granted(first: u32) -> Vec<Event> {
    vec![
        Event { arg: 90_000, seq: 95_000, ..ok(100_000, first, EventKind::Start) },
        ok(101_000, 1, EventKind::AcquireCall),
        ok(102_000, 1, EventKind::AcquireReturn),
        ok(103_000, 4, EventKind::AcquireCall),
        ok(108_000, 4, EventKind::AcquireReturn),
        ok(120_000, 4, EventKind::ReleaseCall),
        ok(121_000, 4, EventKind::ReleaseReturn),
        ok(122_000, 1, EventKind::ReleaseCall),
        ok(124_000, 1, EventKind::ReleaseReturn),
        finish(125_000, first, Outcome::Granted),
    ]
}

#[test]
fn each_lock_has_a_hold_and_the_operation_spans_both() {
    for first in [1, 4] {
        let (history, operation) = assembled(&granted(first));
        let holds: Vec<_> = history.holds().iter().map(|h| (h.key, h.start, h.end())).collect();
        assert_eq!(holds, [(1, 102_000, 122_000), (4, 108_000, 120_000)]);
        assert!(history.waits().is_empty() && !history.interrupted(OP));
        assert_eq!((operation.acquire_call, operation.acquire_return), (101_000, 108_000));
        assert_eq!((operation.release_call, operation.release_return), (120_000, 124_000));
        assert_eq!((operation.intended, operation.finished), (90_000, 125_000));
        let ended = (operation.key, operation.acquired, operation.outcome);
        assert_eq!(ended, (first, StepOutcome::Ok, Outcome::Granted));
    }
}

#[test]
fn denied_second_lock_gives_one_hold_and_one_wait() {
    for first in [1, 4] {
        let mut events = granted(first);
        events[4].outcome = StepOutcome::Fail;
        events.drain(5..7);
        *events.last_mut().unwrap() = finish(125_000, first, Outcome::Denied);
        let (history, operation) = assembled(&events);
        assert_eq!((history.holds().len(), history.holds()[0].key), (1, 1));
        assert_eq!((history.waits()[0].key, history.waits()[0].perhaps), (4, false));
        assert_eq!((history.waits()[0].from, history.waits()[0].to), (103_000, 108_000));
        let ended = (operation.acquired, operation.outcome, operation.acquire_return);
        assert_eq!(ended, (StepOutcome::Fail, Outcome::Denied, 108_000));
        assert_eq!(operation.release_return, 124_000);
    }
}

#[test]
fn denied_first_lock_gives_only_a_wait() {
    for first in [1, 4] {
        let mut events = granted(first);
        events[2].outcome = StepOutcome::Fail;
        events.drain(3..9);
        *events.last_mut().unwrap() = finish(125_000, first, Outcome::Denied);
        let (history, operation) = assembled(&events);
        assert_eq!(history.holds(), []);
        assert_eq!((history.waits().len(), history.waits()[0].key), (1, 1));
        let ended = (operation.key, operation.acquired, operation.intended);
        assert_eq!(ended, (first, StepOutcome::Fail, 90_000));
        assert_eq!((operation.acquire_call, operation.acquire_return), (101_000, 102_000));
    }
}

#[test]
fn cancelled_or_unfinished_operation_is_interrupted() {
    let mut events = granted(1);
    *events.last_mut().unwrap() = finish(125_000, 1, Outcome::Cancelled);
    assert!(assembled(&events).0.interrupted(OP));
    events.truncate(5);
    let (history, operation) = assembled(&events);
    assert!(history.interrupted(OP));
    assert_eq!((history.holds().len(), operation.outcome), (2, Outcome::Unknown));
}
