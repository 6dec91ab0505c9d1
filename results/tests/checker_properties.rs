//! Property tests of the checkers: against brute force, and under changes that must not affect the
//! findings.

use std::collections::HashSet;
use std::fmt::Write;
use std::path::Path;

use history::aftermath::Aftermath;
use history::event::{Event, EventKind, Nanos, OpId, Outcome, Released, StepOutcome, flags};
use history::hold::Hold;
use history::operation::Operation;
use history::trial::{Check, Handoff, TrialFacts};
use history::verdict::{Finding, Verdict};
use history::writer::HistoryWriter;
use proptest::prelude::*;
use results::analysis::assemble::{assemble, events};
use results::analysis::checker::History;
use results::checkers::all_findings;

use crate::facts;
use crate::header::header;

const MICRO: Nanos = 1_000;

/// One hold: its key, and the times of the acquire call, acquisition, release call and release
/// reply, in microseconds.
type Turn = (u32, [u64; 4]);

/// Up to `most` holds whose times often collide. All times are even and no hold is empty, so every
/// overlap exceeds the clock tolerance.
fn turns(most: usize) -> impl Strategy<Value = Vec<Turn>> {
    let times = prop::array::uniform4(1..30_u64).prop_map(|mut times| {
        times.sort_unstable();
        let [called, granted, released, answered] = times;
        [called, granted, released + 1, answered + 1].map(|time| time * 2)
    });
    prop::collection::vec((0..2_u32, times), 1..=most)
}

/// The events of `turns`; turn `n` belongs to worker `n`.
fn events_of(turns: &[Turn], shift: Nanos) -> Vec<Event> {
    let mut events = Vec::new();
    for (worker, (key, times)) in (0..).zip(turns) {
        let [called, granted, released, answered] = times.map(|time| time * MICRO + shift);
        let op = OpId::new(worker, 0);
        let mut push = |at, kind, arg, seq| {
            let outcome = StepOutcome::Ok;
            events.push(Event { at, op, key: *key, kind, outcome, flags: 0, arg, seq });
        };
        push(called, EventKind::AcquireCall, 0, 0);
        push(granted, EventKind::AcquireReturn, called, called + 40 * MICRO);
        push(released, EventKind::ReleaseCall, 0, 0);
        push(answered, EventKind::ReleaseReturn, 0, 0);
        push(answered, EventKind::Finish, Outcome::Granted as u64, 0);
    }
    events.sort_by_key(|event| event.at);
    events
}

/// A history of the holds of `turns`, built in memory.
fn held(turns: &[Turn]) -> History {
    let holds = (0..).zip(turns).map(|(worker, turn)| hold(worker, turn)).collect();
    History::new(holds, Vec::new(), 7)
}

fn hold(worker: u32, (key, times): &Turn) -> Hold {
    let [called, granted, released, answered] = times.map(|time| time * MICRO);
    let operation = Operation {
        op: OpId::new(worker, 0),
        key: *key,
        flags: 0,
        intended: called,
        released: called,
        taken: called,
        acquire_call: called,
        acquire_return: granted,
        acquired: StepOutcome::Ok,
        request_sent: called,
        valid_until: called + 40 * MICRO,
        token: 0,
        told_of_loss: 0,
        release_call: released,
        release_return: answered,
        release: Some(Released::Removed),
        definite_end: released,
        gave_up: false,
        again: None,
        finished: answered,
        outcome: Outcome::Granted,
    };
    Hold::of(&operation).unwrap()
}

/// Writes one file for each part; worker `n` goes to part `n` modulo their number.
fn save(directory: &Path, events: &[Event], parts: u32) -> TrialFacts {
    let mut names = Vec::new();
    for part in 0..parts {
        let name = format!("history-{part}.lbh");
        let mut writer = HistoryWriter::create(&directory.join(&name), &header(part)).unwrap();
        let own = events.iter().filter(|event| event.op.worker() % parts == part);
        own.for_each(|event| writer.push(*event));
        writer.finish().unwrap();
        names.push(name);
    }
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    facts::of(&names, 7)
}

fn history(events: &[Event], parts: u32) -> History {
    let directory = tempfile::tempdir().unwrap();
    let facts = save(directory.path(), events, parts);
    assemble(directory.path(), &facts, Aftermath::default(), &mut |_| {}).unwrap()
}

fn checks() -> [Check; 5] {
    [
        Check::MutualExclusion,
        Check::NonOwnerRelease,
        Check::GrantBornDead,
        Check::LostWakeUp { bound_ns: 6 * MICRO },
        Check::Starvation,
    ]
}

fn every_check() -> Vec<Check> {
    let handoff =
        Handoff { expiry_ns: MICRO, rejects_only_if_held: true, fifo_timeout_ns: Some(MICRO) };
    let others = [
        Check::ReaderWriterOverlap,
        Check::PermitOverIssue { limit: 1 },
        Check::StaleWriteAccepted,
        Check::TokenNotMonotonic,
        Check::Leak,
        Check::Oversell,
        Check::LostUpdate,
        Check::SerialNumber,
        Check::DoubleRun,
        Check::StaleTransition,
        Check::Balance,
        Check::Revisions,
        Check::OverAdmission,
        Check::Overcrowding { limit: 1 },
        Check::DuplicateRebuild,
        Check::PhantomHold(handoff),
        Check::FalseRelease(handoff),
        Check::FifoInversion,
        Check::LossUnnoticed,
        Check::SplitGrant,
    ];
    checks().into_iter().chain(others).collect()
}

/// An event of any kind and with any flags. Times and operations often collide.
fn any_event() -> impl Strategy<Value = Event> {
    let kinds: Vec<EventKind> = (0..=u8::MAX).filter_map(EventKind::from_code).collect();
    let at = prop_oneof![5 => (0..5_u64).prop_map(|at| at * MICRO), 1 => Just(u64::MAX)];
    let flags = prop_oneof![Just(0), (0..u16::BITS).prop_map(|bit| 1_u16 << bit), any::<u16>()];
    let number = || prop_oneof![0..6_u64, 0..4_000_u64, any::<u64>()];
    let fields = (at, 0..4_u32, prop::sample::select(kinds), 0..3_u8, flags, number(), number());
    fields.prop_map(|(at, op, kind, outcome, flags, arg, seq)| {
        let op = OpId::new(op % 2, op.into());
        let outcome = StepOutcome::from_code(outcome).unwrap();
        Event { at, op, key: 0, kind, outcome, flags, arg, seq }
    })
}

fn findings(events: &[Event], parts: u32) -> Vec<Finding> {
    all_findings(&checks(), &history(events, parts))
}

fn mutual_exclusion(events: &[Event]) -> Finding {
    findings(events, 1).swap_remove(0)
}

/// The verdict and counts of each finding, without its text.
fn counts_of(findings: &[Finding]) -> Vec<(Verdict, [u64; 4])> {
    let counts_of = findings.iter().map(|finding| {
        let counts = [finding.count, finding.within_lease, finding.past_lease, finding.exposures];
        (finding.verdict, counts)
    });
    counts_of.collect()
}

/// Brute-force linearizability check of one key: whether its holds can be ordered without overlap,
/// with each acquire and release taking effect between its call and its return.
fn linearizable(turns: &[[u64; 4]], now: u64, done: u32) -> bool {
    if done.count_ones() as usize == turns.len() {
        return true;
    }
    (0..turns.len()).filter(|place| done & (1 << place) == 0).any(|place| {
        let [called, granted, released, answered] = turns[place];
        // Taking effect as early as possible never rules out a valid order.
        let taken = called.max(now);
        let released_at = released.max(taken);
        taken <= granted
            && released_at <= answered
            && linearizable(turns, released_at, done | 1 << place)
    })
}

/// Counts the intersecting pairs of definite holds by brute force.
fn overlaps(turns: &[Turn]) -> u64 {
    let pairs = turns.iter().enumerate().flat_map(|(n, a)| turns[..n].iter().map(move |b| (a, b)));
    let meet = |(a, b): &(&Turn, &Turn)| a.0 == b.0 && a.1[1].max(b.1[1]) < a.1[2].min(b.1[2]);
    pairs.filter(meet).count() as u64
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 20_000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn mutual_exclusion_matches_brute_force(turns in turns(7)) {
        let finding = &all_findings(&[Check::MutualExclusion], &held(&turns))[0];
        prop_assert_eq!(finding.count, overlaps(&turns));
        let linear = [0, 1].iter().all(|key| {
            let own: Vec<_> = turns.iter().filter(|t| t.0 == *key).map(|t| t.1).collect();
            linearizable(&own, 0, 0)
        });
        prop_assert_eq!(finding.verdict == Verdict::Violated, !linear);
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 100,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn findings_ignore_file_split_key_names_and_time_shift(
        turns in turns(12),
        parts in 2..5_u32,
        shift in 0..1_u64 << 40,
    ) {
        let before = counts_of(&findings(&events_of(&turns, 0), 1));
        prop_assert_eq!(&counts_of(&findings(&events_of(&turns, 0), parts)), &before);
        prop_assert_eq!(&counts_of(&findings(&events_of(&turns, shift), 1)), &before);
        let renamed: Vec<Turn> = turns.iter().map(|(key, times)| (1 - key, *times)).collect();
        prop_assert_eq!(&counts_of(&findings(&events_of(&renamed, 0), 1)), &before);
    }

    #[test]
    fn the_order_of_the_files_does_not_matter(turns in turns(12)) {
        let directory = tempfile::tempdir().unwrap();
        let mut facts = save(directory.path(), &events_of(&turns, 0), 3);
        let check = |facts: &TrialFacts| {
            let history =
                assemble(directory.path(), facts, Aftermath::default(), &mut |_| {}).unwrap();
            (history.holds().to_vec(), all_findings(&checks(), &history))
        };
        let before = check(&facts);
        facts.agents[0].histories.reverse();
        prop_assert_eq!(check(&facts), before);
    }

    #[test]
    fn one_more_overlap_counts_once(turns in turns(6), length in 2..1_000_u64) {
        let events = events_of(&turns, 0);
        let before = mutual_exclusion(&events).count;
        let late = 1_000;
        let more = [
            (0, [late, late, late + 10 + length, late + 10 + length]),
            (0, [late + 10, late + 10, late + 5_000, late + 5_000]),
        ];
        let all: Vec<Turn> = turns.into_iter().chain(more).collect();
        prop_assert_eq!(mutual_exclusion(&events_of(&all, 0)).count, before + 1);
        let without: Vec<Turn> = all[..all.len() - 1].to_vec();
        prop_assert_eq!(mutual_exclusion(&events_of(&without, 0)).count, before);
    }

    #[test]
    fn longer_prefix_never_has_fewer_violations(turns in turns(7)) {
        let events = events_of(&turns, 0);
        let directory = tempfile::tempdir().unwrap();
        let mut text = serde_json::to_string(&header(0)).unwrap() + "\n";
        let mut detected = 0;
        for (length, event) in events.iter().enumerate() {
            writeln!(text, "{}", serde_json::to_string(event).unwrap()).unwrap();
            std::fs::write(directory.path().join("history-0.jsonl"), &text).unwrap();
            let facts = facts::of(&["history-0.jsonl"], 7);
            let history =
                assemble(directory.path(), &facts, Aftermath::default(), &mut |_| {}).unwrap();
            let finding = &all_findings(&[Check::MutualExclusion], &history)[0];
            prop_assert!(finding.count >= detected, "after {} events", length + 1);
            prop_assert_ne!(finding.verdict, Verdict::Valid);
            detected = finding.count;
        }
    }

    #[test]
    fn arbitrary_events_never_panic(events in prop::collection::vec(any_event(), 0..60)) {
        all_findings(&every_check(), &history(&events, 1));
    }
}

#[test]
fn a_hold_takes_at_most_64_bytes() {
    assert!(size_of::<Hold>() <= 64, "{} bytes", size_of::<Hold>());
}

#[test]
fn operations_are_rebuilt_from_events() {
    let directory = tempfile::tempdir().unwrap();
    let turns = [(0, [2, 4, 8, 10]), (1, [3, 5, 9, 11])];
    let mut events = events_of(&turns, 0);
    // The second operation of worker 1 is rejected; the history ends while its third is waiting.
    let outcome = StepOutcome::Ok;
    let late = |at, op, kind, arg| Event { at, op, key: 1, kind, outcome, flags: 0, arg, seq: 0 };
    events.push(late(20_000, OpId::new(1, 1), EventKind::Start, 19_000));
    events.push(late(21_000, OpId::new(1, 1), EventKind::Finish, Outcome::Refused as u64));
    events.push(late(22_000, OpId::new(1, 2), EventKind::AcquireCall, 0));
    let facts = save(directory.path(), &events, 2);
    let mut operations: Vec<Operation> = Vec::new();
    let history = assemble(directory.path(), &facts, Aftermath::default(), &mut |operation| {
        operations.push(*operation);
    })
    .unwrap();
    assert_eq!(operations.len(), 4);
    assert_eq!(history.holds().len(), 2);
    assert_eq!(history.waits().len(), 1);
    assert!(history.waits()[0].perhaps);
    let first = &operations[0];
    assert_eq!(
        (first.acquire_call, first.acquire_return, first.definite_end, first.release_return),
        (2_000, 4_000, 8_000, 10_000)
    );
    let outcomes: Vec<Outcome> = operations.iter().map(|operation| operation.outcome).collect();
    assert_eq!(outcomes, [Outcome::Granted, Outcome::Granted, Outcome::Refused, Outcome::Unknown]);
    assert_eq!(operations[2].intended, 19_000);
}

#[test]
fn a_renewal_makes_the_lease_longer() {
    let mut events = events_of(&[(0, [2, 4, 90, 92])], 0);
    let outcome = StepOutcome::Ok;
    let kind = EventKind::Renew;
    let renewal =
        Event { at: 30_000, op: OpId::new(0, 0), key: 0, kind, outcome, flags: 0, arg: 0, seq: 0 };
    events.insert(2, renewal);
    assert_eq!(history(&events, 1).holds()[0].valid_until(), 70_000);
    events[2].arg = 66_000;
    assert_eq!(history(&events, 1).holds()[0].valid_until(), 66_000);
    events[2].outcome = StepOutcome::Fail;
    assert_eq!(history(&events, 1).holds()[0].valid_until(), 42_000);
}

#[test]
fn hold_times_are_rounded_conservatively() {
    let [called, granted, released, answered] = [1_000_001, 9_000_777, 20_000_003, 30_000_005];
    let outcome = StepOutcome::Ok;
    let op = OpId::new(0, 0);
    let event = |at, kind, arg| {
        let flags = flags::CHECKING_CALLER;
        Event { at, op, key: 0, kind, outcome, flags, arg, seq: 0 }
    };
    let events = [
        event(called, EventKind::AcquireCall, 0),
        event(granted, EventKind::AcquireReturn, called),
        event(released, EventKind::ReleaseCall, 0),
        event(answered, EventKind::ReleaseReturn, 0),
    ];
    let hold = history(&events, 1).holds()[0];
    assert_eq!((hold.start, hold.end()), (granted, granted));
    assert!((called..called + 1_024).contains(&hold.wait_start()));
    assert!((called - 1_023..=called).contains(&hold.request_sent()));
    assert!((released - 1_023..=released).contains(&hold.release_call().unwrap()));
    assert!((answered..answered + 1_024).contains(&hold.release_return().unwrap()));
}

#[test]
fn events_of_several_files_come_in_order_of_time() {
    let directory = tempfile::tempdir().unwrap();
    let turns = [(0, [2, 4, 8, 10]), (1, [3, 5, 9, 11]), (0, [6, 12, 14, 20])];
    let events_of = events_of(&turns, 0);
    let facts = save(directory.path(), &events_of, 3);
    let merged: Vec<Event> = events(directory.path(), &facts).unwrap().collect();
    assert_eq!(merged.len(), events_of.len());
    assert!(merged.is_sorted_by_key(|event| event.at));
    assert_eq!(merged.iter().map(|event| event.op).collect::<HashSet<_>>().len(), turns.len());
}

#[test]
fn missing_data_makes_a_history_partial() {
    let directory = tempfile::tempdir().unwrap();
    let facts = save(directory.path(), &events_of(&[(0, [2, 4, 8, 10])], 0), 1);
    let truncated = |facts: &TrialFacts| {
        assemble(directory.path(), facts, Aftermath::default(), &mut |_| {}).unwrap().truncated
    };
    assert_eq!(truncated(&facts), None);

    let mut interrupted = facts.clone();
    interrupted.partial = Some("interrupted".to_owned());
    assert_eq!(truncated(&interrupted).as_deref(), Some("interrupted"));

    let mut counted = facts.clone();
    counted.agents[0].finished = Some(1);
    assert_eq!(truncated(&counted), None);
    counted.agents[0].finished = Some(2);
    assert!(truncated(&counted).unwrap().contains("reported 2 finished operations"));

    let mut lost = facts;
    lost.agents.push(facts::agent(1, &["missing.lbh"]));
    assert!(
        assemble(directory.path(), &lost, Aftermath::default(), &mut |_| {}).is_err(),
        "a missing history of an agent that ended well is an error"
    );
    lost.agents[1].lost = Some("killed by signal 9".to_owned());
    assert_eq!(truncated(&lost).as_deref(), Some("missing.lbh is missing"));
}
