//! Read-write locks and semaphores: the checkers against a brute-force search over all orders.

use history::event::{Nanos, OpId, Outcome, Released, StepOutcome, flags};
use history::hold::Hold;
use history::operation::Operation;
use history::trial::Check;
use history::verdict::{Finding, Verdict};
use proptest::prelude::*;
use results::analysis::checker::History;
use results::checkers::all_findings;

const MICRO: Nanos = 1_000;

/// One hold: whether it is a reader's, and the times of the acquire call, acquisition, release call
/// and release reply, in microseconds.
type Turn = (bool, [u64; 4]);

/// Up to `most` holds whose times often collide. All times are even and no hold is empty, so every
/// overlap exceeds the clock tolerance.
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

fn checked(turns: &[Turn], check: Check, marks: impl Fn(bool) -> u16) -> Finding {
    let holds =
        (0..).zip(turns).map(|(worker, (reads, times))| hold(worker, marks(*reads), *times));
    let history = History::new(holds.collect(), Vec::new(), 7);
    all_findings(&[check], &history).swap_remove(0)
}

/// Brute-force linearizability check: whether acquires and releases can be ordered so that each
/// takes effect between its call and its return, and `allows` accepts every set of concurrent
/// holders.
fn linearizable(
    turns: &[Turn],
    allows: &dyn Fn(&[Turn]) -> bool,
    (taken, freed): (u32, u32),
    now: u64,
) -> bool {
    if freed.count_ones() as usize == turns.len() {
        return true;
    }
    (0..turns.len()).any(|place| {
        let bit = 1 << place;
        let [called, granted, released, answered] = turns[place].1;
        // Taking effect as early as possible never rules out a valid order.
        if taken & bit == 0 {
            let inside: Vec<Turn> = (0..turns.len())
                .filter(|other| (taken & !freed | bit) & (1 << other) != 0)
                .map(|other| turns[other])
                .collect();
            let at = called.max(now);
            at <= granted
                && allows(&inside)
                && linearizable(turns, allows, (taken | bit, freed), at)
        } else if freed & bit == 0 {
            let at = released.max(now);
            at <= answered && linearizable(turns, allows, (taken, freed | bit), at)
        } else {
            false
        }
    })
}

/// Counts the intersecting pairs of definite holds that include a writer.
fn forbidden(turns: &[Turn]) -> u64 {
    let pairs = turns.iter().enumerate().flat_map(|(n, a)| turns[..n].iter().map(move |b| (a, b)));
    let meet = |(a, b): &(&Turn, &Turn)| !(a.0 && b.0) && a.1[1].max(b.1[1]) < a.1[2].min(b.1[2]);
    pairs.filter(meet).count() as u64
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 3_000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn reader_writer_overlap_matches_brute_force(turns in turns(4)) {
        let marks = |reads| if reads { flags::SHARED | flags::READER } else { 0 };
        let finding = checked(&turns, Check::ReaderWriterOverlap, marks);
        prop_assert_eq!(finding.count, forbidden(&turns));
        let allows = |inside: &[Turn]| inside.len() == 1 || inside.iter().all(|turn| turn.0);
        let good = linearizable(&turns, &allows, (0, 0), 0);
        prop_assert_eq!(finding.verdict == Verdict::Violated, !good);
    }

    #[test]
    fn permit_over_issue_matches_brute_force(turns in turns(4), limit in 1..4_u32) {
        let finding = checked(&turns, Check::PermitOverIssue { limit }, |_| flags::PERMIT);
        let allows = |inside: &[Turn]| inside.len() <= limit as usize;
        let good = linearizable(&turns, &allows, (0, 0), 0);
        prop_assert_eq!(finding.verdict == Verdict::Violated, !good);
    }
}

#[test]
fn concurrent_readers_are_not_an_opportunity() {
    let marks = |reads| if reads { flags::SHARED } else { 0 };
    let readers = [(true, [2, 4, 40, 42]), (true, [6, 8, 44, 46])];
    assert_eq!(checked(&readers, Check::ReaderWriterOverlap, marks).exposures, 0);
    let writer = (false, [10, 50, 60, 62]);
    let three = [readers[0], readers[1], writer];
    assert_eq!(checked(&three, Check::ReaderWriterOverlap, marks).exposures, 3);
}
