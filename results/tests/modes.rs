//! Locks that several may have at once: the judge against a search through all orders.

use proptest::prelude::*;
use results::analysis::checker::History;
use results::checkers::all_findings;
use results::history::event::{Nanos, OpId, Outcome, Released, StepOutcome, flags};
use results::history::hold::Hold;
use results::history::operation::Operation;
use results::history::trial::Check;
use results::history::verdict::{Finding, Verdict};

const MICRO: Nanos = 1_000;

/// One grant: whether it is a reader's, and when acquire was called, granted, release called, answered, in microseconds.
type Turn = (bool, [u64; 4]);

/// Up to `most` grants whose times collide often. All times are even, and no hold is empty, so that no overlap is as
/// short as the clocks' doubt.
fn turns(most: usize) -> impl Strategy<Value = Vec<Turn>> {
    let times = prop::array::uniform4(1..16_u64).prop_map(|mut times| {
        times.sort_unstable();
        let [called, granted, released, answered] = times;
        [called, granted, released + 1, answered + 1].map(|time| time * 2)
    });
    prop::collection::vec((any::<bool>(), times), 1..=most)
}

fn hold(worker: u32, flags: u16, times: [u64; 4]) -> Hold {
    let [called, granted, released, answered] = times.map(|time| time * MICRO);
    let operation = Operation {
        op: OpId::new(worker, 0),
        key: 0,
        flags,
        intended: called,
        released: called,
        taken: called,
        acquire_call: called,
        acquire_return: granted,
        acquired: StepOutcome::Ok,
        request_sent: called,
        valid_until: u64::MAX,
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

fn judged(turns: &[Turn], check: Check, marks: impl Fn(bool) -> u16) -> Finding {
    let holds =
        (0..).zip(turns).map(|(worker, (reads, times))| hold(worker, marks(*reads), *times));
    let history = History::new(holds.collect(), Vec::new(), 7);
    all_findings(&[check], &history).swap_remove(0)
}

/// Whether grants and releases can be put in an order in which each is effective between its call and its answer, and
/// `allows` all who hold the lock at the same time: a search through all orders.
fn explained(
    turns: &[Turn],
    allows: &dyn Fn(&[Turn]) -> bool,
    (taken, given): (u32, u32),
    now: u64,
) -> bool {
    if given.count_ones() as usize == turns.len() {
        return true;
    }
    (0..turns.len()).any(|place| {
        let (bit, [called, granted, released, answered]) = (1 << place, turns[place].1);
        // As early as possible is best: nothing is gained by waiting.
        if taken & bit == 0 {
            let inside: Vec<Turn> = (0..turns.len())
                .filter(|other| (taken & !given | bit) & (1 << other) != 0)
                .map(|other| turns[other])
                .collect();
            let at = called.max(now);
            at <= granted && allows(&inside) && explained(turns, allows, (taken | bit, given), at)
        } else if given & bit == 0 {
            let at = released.max(now);
            at <= answered && explained(turns, allows, (taken, given | bit), at)
        } else {
            false
        }
    })
}

/// Pairs of definite holds that intersect, one of them a writer's.
fn forbidden(turns: &[Turn]) -> u64 {
    let pairs = turns.iter().enumerate().flat_map(|(n, a)| turns[..n].iter().map(move |b| (a, b)));
    let meet = |(a, b): &(&Turn, &Turn)| !(a.0 && b.0) && a.1[1].max(b.1[1]) < a.1[2].min(b.1[2]);
    pairs.filter(meet).count() as u64
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn readers_and_writers_are_judged_as_brute_force_does(turns in turns(4)) {
        let marks = |reads| if reads { flags::SHARED | flags::READER } else { 0 };
        let finding = judged(&turns, Check::ReaderWriterOverlap, marks);
        prop_assert_eq!(finding.count, forbidden(&turns));
        let allows = |inside: &[Turn]| inside.len() == 1 || inside.iter().all(|turn| turn.0);
        let good = explained(&turns, &allows, (0, 0), 0);
        prop_assert_eq!(finding.verdict == Verdict::Violated, !good);
    }

    #[test]
    fn permits_are_judged_as_brute_force_does(turns in turns(4), limit in 1..4_u32) {
        let finding = judged(&turns, Check::PermitOverIssue { limit }, |_| flags::PERMIT);
        let allows = |inside: &[Turn]| inside.len() <= limit as usize;
        let good = explained(&turns, &allows, (0, 0), 0);
        prop_assert_eq!(finding.verdict == Verdict::Violated, !good);
    }
}

#[test]
fn readers_are_no_chance_for_each_other() {
    let marks = |reads| if reads { flags::SHARED } else { 0 };
    let readers = [(true, [2, 4, 40, 42]), (true, [6, 8, 44, 46])];
    assert_eq!(judged(&readers, Check::ReaderWriterOverlap, marks).exposures, 0);
    let writer = (false, [10, 50, 60, 62]);
    let three = [readers[0], readers[1], writer];
    assert_eq!(judged(&three, Check::ReaderWriterOverlap, marks).exposures, 3);
}
