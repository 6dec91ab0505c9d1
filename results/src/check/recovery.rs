//! What followed the faults of a trial: which struck somebody who held a lock, and how soon that was granted again.

use std::collections::BTreeSet;

use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::lockouts::leftover;
use crate::analysis::partition::{Partition, refused};
use crate::analysis::wait::Wait;
use crate::history::event::{Nanos, OpId, flags};
use crate::history::hold::Hold;
use crate::history::injection::{Injection, Injections};

/// Who wants a lock is not granted it sooner: he has to ask for it.
const GRANTED_WITHIN: Nanos = 1_000_000;

/// How the injections of a trial went, and how long each key that was held when one struck took to be granted again,
/// to whomever. A key that was not granted again has no such time. Each application instance has `per_instance` workers.
/// No operation starts after `load_end`.
pub(crate) fn aftershocks(
    injections: &[Injection],
    history: &History,
    per_instance: u32,
    load_end: Nanos,
) -> (Option<Injections>, Vec<Nanos>) {
    if injections.is_empty() {
        return (None, Vec::new());
    }
    let mut counts = Injections { planned: injections.len() as u64, ..Injections::default() };
    let mut recoveries = Vec::new();
    for injection in injections {
        let believed = injection.struck().filter(|_| injection.unproved.is_none());
        let Some(at) = believed else { continue };
        counts.proved += 1;
        let (mut locks, mut instances, mut tried) = (0, BTreeSet::new(), false);
        for (holds, waits) in by_key(&history.holds, &history.waits) {
            // Sorted by start: whoever held it at that moment began before.
            let next = holds.partition_point(|hold| hold.start <= at);
            let latest = holds[..next].last().map_or(0, |last| last.start);
            // Where nobody answered a release, the next grant tells that the lock was free, unless several have it together.
            let held = |hold: &&Hold| {
                let shared = hold.has(flags::SHARED | flags::PERMIT);
                injection.hits(hold, at)
                    && (shared || hold.release_return().is_some() || hold.end() >= latest)
            };
            let before = locks;
            for hold in holds[..next].iter().filter(held) {
                locks += 1;
                let margin = history.clocks.widest;
                tried = tried || met_others(injection, hold, (holds, waits), margin, load_end);
                instances.insert(hold.op.worker() / per_instance);
            }
            if locks > before {
                match recovered(holds, next, next_fault(injections, at), load_end) {
                    Some(next) => recoveries.push(next.start - wanted(waits, next, at)),
                    None => {
                        counts.stuck +=
                            u64::from(next < holds.len() || waits.iter().any(|wait| wait.to > at));
                    }
                }
            }
        }
        let tried = Partition::of(injection).map_or(tried, |it| it.is_contested(history));
        counts.hit += u64::from(tried || refused(injection, history));
        counts.locks += locks;
        counts.sessions += instances.len() as u64;
    }
    (Some(counts), recoveries)
}

/// When the first fault after `at` took effect.
fn next_fault(injections: &[Injection], at: Nanos) -> Nanos {
    injections
        .iter()
        .filter_map(Injection::struck)
        .filter(|next| *next > at)
        .min()
        .unwrap_or(Nanos::MAX)
}

/// The acquisition, from index `next` on, that shows the key to be available again. Re-entering a leftover hold does not, and
/// a leftover that expired only because the load ended has not recovered.
fn recovered(holds: &[Hold], mut next: usize, next_fault: Nanos, load_end: Nanos) -> Option<&Hold> {
    while let Some(run) = leftover::next_run(holds, next)
        && (run.start == next || holds[run.start].start < next_fault)
    {
        next = run.end;
        if holds.get(next)?.start >= load_end {
            return None;
        }
    }
    holds.get(next)
}

/// Whether a holder whom `injection` struck could then meet somebody else with the same lock: others could be granted it
/// while he still worked, and somebody wanted it.
///
/// If the fault outlasted the load, the lease may have expired with no client left to acquire it. Then only a client that
/// the fault did not affect counts, and only if it acquired the lock or waited to the end.
fn met_others(
    injection: &Injection,
    hold: &Hold,
    (holds, waits): (&[Hold], &[Wait]),
    margin: Nanos,
    load_end: Nanos,
) -> bool {
    let Some(since) = injection.lets_in() else { return false };
    let since = since.saturating_add(margin);
    let until = hold.release_call().unwrap_or(Nanos::MAX).saturating_sub(margin);
    if until < since.saturating_add(GRANTED_WITHIN) {
        return false;
    }
    let late_end = injection.end_after(load_end);
    let rivals = |op: OpId, shared: bool| {
        op != hold.op
            && !(shared && hold.has(flags::SHARED))
            && (late_end.is_none() || !injection.concerns(op.worker()))
    };
    let later = &holds[holds.partition_point(|other| other.start <= since)..];
    let in_vain = |wait: &Wait| {
        wait.from < until
            && wait.to > since
            && late_end.is_none_or(|end| wait.to >= end.min(until))
            && rivals(wait.op, wait.flags & flags::SHARED != 0)
    };
    let granted =
        |other: &Hold| other.wait_start() < until && rivals(other.op, other.has(flags::SHARED));
    later.iter().any(granted) || waits.iter().any(in_vain)
}

/// From when on, after the fault at `struck`, somebody wanted the key that was granted next to `next`.
fn wanted(waits: &[Wait], next: &Hold, struck: Nanos) -> Nanos {
    let in_vain = waits.iter().filter(|wait| wait.to > struck && wait.from < next.start);
    let first = in_vain.map(|wait| wait.from).fold(next.wait_start(), Nanos::min);
    first.max(struck)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::injection::tests::pause;

    const MS: Nanos = 1_000_000;

    /// Somebody who waits for a key in vain.
    fn wait(key: u32, from: Nanos, to: Nanos) -> Wait {
        let op = OpId::new(9, from);
        Wait { op, key, from, to, flags: 0, perhaps: false, unanswered: false }
    }

    /// Worker, key, start; each hold is never released, and each key is always wanted.
    fn history(holds: &[(u32, u32, Nanos)]) -> History {
        let hold = |(worker, key, start): &(u32, u32, Nanos)| {
            Hold::begun(OpId::new(*worker, *start), *key, *start)
        };
        let waits = (1..=4).map(|key| wait(key, 0, 99 * MS)).collect();
        History::new(holds.iter().map(hold).collect(), waits, 10)
    }

    #[test]
    fn a_key_recovers_when_it_is_granted_again() {
        let history = history(&[(0, 1, 10), (3, 1, 170), (2, 2, 20), (3, 2, 120)]);
        let after = |at, workers| {
            let (counts, recoveries) = aftershocks(&[pause(at, workers)], &history, 2, Nanos::MAX);
            (counts.unwrap().hit, recoveries)
        };
        // Worker 0 held key 1; nobody of the victims held key 2.
        assert_eq!(after(100, Some(vec![(0, 1)])), (1, vec![70]));
        // A server's fault concerns everybody who holds.
        assert_eq!(after(100, None), (1, vec![70, 20]));
        // Nobody held anything yet.
        assert_eq!(after(5, None), (0, vec![]));
        // Never granted again: no time.
        assert_eq!(after(500, None), (1, vec![]));
        assert_eq!(aftershocks(&[], &history, 2, Nanos::MAX), (None, vec![]));
    }

    #[test]
    fn who_is_done_before_a_server_is_back_is_not_tried() {
        let mut history = history(&[(0, 1, MS)]);
        let restart = Injection { away: true, ended: Some(9 * MS), ..pause(5 * MS, None) };
        let tried = |history: &History, injection: &Injection| {
            aftershocks(std::slice::from_ref(injection), history, 2, Nanos::MAX).0.unwrap().hit
        };
        assert_eq!(tried(&history, &restart), 1);
        // Given back while nobody could answer.
        history.holds[0] = history.holds[0].given_back(7 * MS);
        assert_eq!(tried(&history, &restart), 0);
        assert_eq!(tried(&history, &Injection { away: false, ..restart.clone() }), 1);
        // Another served in its place, while he still worked.
        assert_eq!(tried(&history, &Injection { back: Some(5 * MS), ..restart }), 1);
    }

    #[test]
    fn whose_lock_nobody_else_wants_is_not_tried() {
        let tried = |waits| {
            let holds = history(&[(0, 1, 10)]).holds;
            let found =
                aftershocks(&[pause(100, None)], &History::new(holds, waits, 10), 2, Nanos::MAX);
            found.0.unwrap().hit
        };
        assert_eq!(tried(vec![wait(1, 20, 200)]), 1);
        assert_eq!(tried(vec![wait(1, 20, 90)]), 0, "he had given up");
        assert_eq!(tried(vec![wait(2, 20, 200)]), 0, "he wanted another key");
    }

    #[test]
    fn a_pause_that_outlasts_the_load_needs_a_client_that_keeps_waiting() {
        // Workers 0 and 1 are paused from 100 to 150.
        let opportunities = |holds: &[_], waits, load_end| {
            let history = History::new(history(holds).holds, waits, 10);
            aftershocks(&[pause(100, Some(vec![(0, 1)]))], &history, 2, load_end).0.unwrap().hit
        };
        let holder = (0, 1, 10);
        assert_eq!(opportunities(&[holder], vec![wait(1, 20, 120)], 150), 1);
        assert_eq!(opportunities(&[holder], vec![wait(1, 20, 120)], 110), 0);
        assert_eq!(opportunities(&[holder], vec![wait(1, 20, 150)], 110), 1);
        assert_eq!(opportunities(&[holder, (3, 1, 130)], vec![], 110), 1);

        let paused_too = Wait { op: OpId::new(1, 0), ..wait(1, 20, 160) };
        assert_eq!(opportunities(&[holder], vec![paused_too], 110), 0);
        assert_eq!(opportunities(&[holder, (1, 1, 160)], vec![], 110), 0);
    }

    #[test]
    fn a_key_that_nobody_wanted_recovers_from_when_somebody_does() {
        let holds = history(&[(0, 1, 10), (3, 1, 170)]).holds;
        let recovered = |waits| {
            aftershocks(&[pause(100, None)], &History::new(holds.clone(), waits, 10), 2, Nanos::MAX)
                .1
        };
        assert_eq!(recovered(vec![wait(1, 150, 160)]), [20]);
        assert_eq!(recovered(vec![wait(1, 20, 90)]), [0], "he had given up");
    }

    #[test]
    fn the_locks_that_go_with_one_session_are_counted() {
        // Workers 0 and 1 share an instance, 2 and 3 another.
        let history = history(&[(0, 1, 10), (1, 2, 20), (2, 3, 30), (3, 4, 200)]);
        let lost = |injections: &[Injection]| {
            let counts = aftershocks(injections, &history, 2, Nanos::MAX).0.unwrap();
            (counts.hit, counts.locks, counts.sessions)
        };
        assert_eq!(lost(&[pause(100, Some(vec![(0, 1)]))]), (1, 2, 1));
        assert_eq!(lost(&[pause(100, None)]), (1, 3, 2));
        assert_eq!(lost(&[pause(100, Some(vec![(0, 1)])), pause(100, None)]), (2, 5, 3));
        assert_eq!(lost(&[pause(5, None)]), (0, 0, 0));
    }

    #[test]
    fn a_key_that_is_wanted_and_never_granted_again_is_stuck() {
        let stuck = |waits| {
            let holds = history(&[(0, 1, 10)]).holds;
            let found =
                aftershocks(&[pause(100, None)], &History::new(holds, waits, 4), 2, Nanos::MAX);
            (found.0.unwrap().stuck, found.1)
        };
        assert_eq!(stuck(vec![wait(1, 20, 200)]), (1, vec![]));
        assert_eq!(stuck(vec![wait(1, 20, 90)]), (0, vec![]), "nobody wanted it any more");
    }

    #[test]
    fn what_is_not_proved_counts_for_nothing() {
        let silent = Injection { proof: None, ..pause(100, None) };
        let history = history(&[(0, 1, 10), (3, 1, 170)]);
        let (counts, recoveries) = aftershocks(&[silent], &history, 2, Nanos::MAX);
        assert_eq!(counts, Some(Injections { planned: 1, ..Injections::default() }));
        assert!(recoveries.is_empty());
    }

    #[test]
    fn reentering_a_leftover_hold_is_not_recovery() {
        let mut history = history(&[(0, 1, 10), (0, 1, 170), (0, 1, 300), (3, 1, 900)]);
        history.holds[1].flags = flags::STILL_HELD;
        history.holds[2].flags = flags::STILL_HELD;
        let after = |load_end| {
            let (counts, recoveries) = aftershocks(&[pause(100, None)], &history, 2, load_end);
            (counts.unwrap().stuck, recoveries)
        };
        assert_eq!(after(1_000), (0, vec![800]));
        assert_eq!(after(500), (1, vec![]));
    }
}
