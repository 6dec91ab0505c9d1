//! Which fault injections affected a held lock, and how soon its key was acquired again.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::ops::Range;

use history::event::Nanos;
use history::hold::Hold;
use history::injection::{Injection, Injections};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::lockouts::leftover;
use crate::analysis::wait::Wait;
use crate::check::impact::outage::outage;
use crate::check::impact::resumption::Resumption;
use crate::check::opportunity::next_start;
use crate::check::over_time::stalls::{FoundStalls, KeyStall};

/// Returns the fault injection counts of a trial and its recovery times. For each key held at an
/// injection, the recovery time runs from the first moment, at or after the injection, when a
/// client was waiting for the key, until any client acquired it again. A key that was never
/// acquired again is stuck, unless [`available_at`] has an estimate for it. If
/// one of the `stalls` follows closely, the recovery lasts until that has ended.
///
/// Each application instance has `per_instance` workers. No operation starts after `load_end`. The
/// caller fills in `hit`: the number of injections that could have caused a violation, because
/// another client tried to acquire the lock when it could have been granted.
pub(crate) fn measure_recovery(
    injections: &[Injection],
    history: &History,
    stalls: &FoundStalls,
    per_instance: u32,
    load_end: Nanos,
) -> (Option<Injections>, Vec<Nanos>) {
    if injections.is_empty() {
        return (None, Vec::new());
    }

    let mut counts = Injections { planned: injections.len() as u64, ..Injections::default() };
    let mut recoveries = Vec::new();
    for injection in injections {
        let Some(at) = injection.effective_at() else { continue };
        if injection.unproved.is_some() {
            continue;
        }
        counts.proved += 1;

        let mut locks = 0;
        let mut instances = BTreeSet::new();
        let resumed =
            LazyCell::new(|| Some(Resumption::new(outage(injection, history)?.end?, history)));
        for (holds, waits) in by_key(history.holds(), history.waits()) {
            // When the last of the affected holders stopped using the key.
            let mut released = None;
            for hold in injection.holders(holds, at) {
                locks += 1;
                instances.insert(hold.op.worker() / per_instance);
                released = released.max(hold.release_call().or_else(|| Some(hold.end())));
            }
            let Some(released) = released else { continue };

            // Holds are sorted by start, so all holders at `at` come before `next`.
            let next = holds.partition_point(|hold| hold.start <= at);
            let next_fault = next_start(injections.iter(), at);
            if let Some(hold) = recovered(holds, next, next_fault, load_end) {
                // The client that has waited longest need not be the first to get the key.
                let asked = holds[next..]
                    .iter()
                    .filter(|it| it.start >= hold.start)
                    .map(Hold::wait_start)
                    .fold(hold.start, Nanos::min);
                match lasting_from(hold.start, stalls.of_key(hold.key), next_fault) {
                    Some(end) => recoveries.push(recovery_time(waits, asked..end, at)),
                    None => counts.stuck += 1,
                }
            } else if next < holds.len() {
                // The key was acquired again, but others were still locked out of it.
                counts.stuck += 1;
            } else if waits.iter().any(|wait| wait.to > at) {
                // The key was requested, and never acquired again.
                match resumed.as_ref().and_then(|resumed| available_at(resumed, released, waits)) {
                    Some(free) => recoveries.push(recovery_time(waits, free..free, at)),
                    None => counts.stuck += 1,
                }
            }
        }

        counts.locks += locks;
        counts.sessions += instances.len() as u64;
    }
    (Some(counts), recoveries)
}

/// Estimates when a key that was not acquired again became available: once the lock had `resumed`, its
/// holder had `released` it, and its `waits` had ended. `None` if one of them shows otherwise.
fn available_at(resumed: &Resumption, released: Nanos, waits: &[Wait]) -> Option<Nanos> {
    let free = resumed.at.max(released);
    let mut later = waits.iter().filter(|wait| wait.to > free);
    later.try_fold(free, |available, wait| {
        resumed.may_be_stale(wait).then(|| available.max(wait.to))
    })
}

/// Returns the first acquisition, from index `next` on, that shows the key to be available again.
///
/// If a release leaves a reentrant lock held on the server, the same worker can re-enter it while
/// everyone else stays locked out. A streak of such re-entries is skipped if it begins at index
/// `next` or before `next_fault`, the time of the next fault.
///
/// Returns `None` if the key was not acquired again, or if the acquisition after a streak came at
/// or after `load_end`: the lock then expired only because the worker stopped re-entering it.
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

/// When a key that was `acquired` after a fault had recovered for good; `None` if it never did.
///
/// One of its `stalls` belongs to the recovery if it begins before `next_fault`, and lasts longer
/// than the key had been available before it.
fn lasting_from(acquired: Nanos, stalls: &[KeyStall], next_fault: Nanos) -> Option<Nanos> {
    let mut available = acquired;
    for stall in stalls.iter().filter(|stall| (acquired..next_fault).contains(&stall.from)) {
        if stall.to - stall.from <= stall.from.saturating_sub(available) {
            continue;
        }
        if !stall.ended {
            return None;
        }
        available = stall.to;
    }
    Some(available)
}

/// The time from the first request for the key after `injected_at`, until the end of `acquire`.
fn recovery_time(waits: &[Wait], acquire: Range<Nanos>, injected_at: Nanos) -> Nanos {
    let unsuccessful = waits.iter().filter(|wait| wait.to > injected_at && wait.from < acquire.end);
    let first = unsuccessful.map(|wait| wait.from).fold(acquire.start, Nanos::min);
    acquire.end - first.max(injected_at)
}

#[cfg(test)]
mod tests {
    use history::event::{OpId, flags};
    use history::injection::sample::pause;

    use super::*;

    const MS: Nanos = 1_000_000;

    /// The recovery of a history without stalls.
    fn measure_recovery(
        injections: &[Injection],
        history: &History,
        per_instance: u32,
        load_end: Nanos,
    ) -> (Option<Injections>, Vec<Nanos>) {
        super::measure_recovery(
            injections,
            history,
            &FoundStalls::default(),
            per_instance,
            load_end,
        )
    }

    #[test]
    fn a_recovery_lasts_until_the_stalls_that_follow_it_have_ended() {
        let stall = |from, to, ended| KeyStall { key: 1, from, to, waiters: 1, ended };
        let lasting = |stalls: &[KeyStall]| lasting_from(100, stalls, 1_000);

        assert_eq!(lasting(&[stall(120, 300, true), stall(350, 450, true)]), Some(450));
        assert_eq!(lasting(&[stall(120, 300, false)]), None);
        assert_eq!(lasting(&[stall(500, 600, true)]), Some(100), "it had served for longer");
        assert_eq!(lasting(&[stall(10, 90, true)]), Some(100), "that was before the acquisition");
        assert_eq!(lasting(&[stall(1_000, 9_000, false)]), Some(100), "the next fault caused it");
    }

    /// An acquire that times out.
    fn wait(key: u32, from: Nanos, to: Nanos) -> Wait {
        let op = OpId::new(9, from);
        Wait { op, key, from, to, flags: 0, perhaps: false, unanswered: false }
    }

    /// A history of `(worker, key, start)` holds. None is released, and every key always has a
    /// waiter.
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
            let (counts, recoveries) =
                measure_recovery(&[pause(at, workers)], &history, 2, Nanos::MAX);
            (counts.unwrap().locks, recoveries)
        };
        // Worker 0 held key 1; no affected worker held key 2.
        assert_eq!(after(100, Some(vec![(0, 1)])), (1, vec![70]));
        // A server fault affects every holder.
        assert_eq!(after(100, None), (2, vec![70, 20]));
        // No lock was held yet.
        assert_eq!(after(5, None), (0, vec![]));
        // Never acquired again, so there is no recovery time.
        assert_eq!(after(500, None), (2, vec![]));
        assert_eq!(measure_recovery(&[], &history, 2, Nanos::MAX), (None, vec![]));
    }

    #[test]
    fn recovery_time_starts_at_the_first_request() {
        let holds = history(&[(0, 1, 10), (3, 1, 170)]).holds().to_vec();
        let recovered = |waits| {
            measure_recovery(
                &[pause(100, None)],
                &History::new(holds.clone(), waits, 10),
                2,
                Nanos::MAX,
            )
            .1
        };
        assert_eq!(recovered(vec![wait(1, 150, 160)]), [20]);
        assert_eq!(recovered(vec![wait(1, 20, 90)]), [0], "he had given up");
    }

    #[test]
    fn affected_locks_and_sessions_are_counted() {
        // Workers 0 and 1 share an instance, 2 and 3 another.
        let history = history(&[(0, 1, 10), (1, 2, 20), (2, 3, 30), (3, 4, 200)]);
        let lost = |injections: &[Injection]| {
            let counts = measure_recovery(injections, &history, 2, Nanos::MAX).0.unwrap();
            (counts.locks, counts.sessions)
        };
        assert_eq!(lost(&[pause(100, Some(vec![(0, 1)]))]), (2, 1));
        assert_eq!(lost(&[pause(100, None)]), (3, 2));
        assert_eq!(lost(&[pause(100, Some(vec![(0, 1)])), pause(100, None)]), (5, 3));
        assert_eq!(lost(&[pause(5, None)]), (0, 0));
    }

    #[test]
    fn a_key_that_is_wanted_and_never_granted_again_is_stuck() {
        let stuck = |waits| {
            let holds = history(&[(0, 1, 10)]).holds().to_vec();
            let found = measure_recovery(
                &[pause(100, None)],
                &History::new(holds, waits, 4),
                2,
                Nanos::MAX,
            );
            (found.0.unwrap().stuck, found.1)
        };
        assert_eq!(stuck(vec![wait(1, 20, 200)]), (1, vec![]));
        assert_eq!(stuck(vec![wait(1, 20, 90)]), (0, vec![]), "nobody wanted it any more");
    }

    #[test]
    fn a_key_is_not_stuck_if_it_was_wanted_only_before_it_could_be_granted() {
        // Key 1 is held at the fault, and key 2 shows that the service is back at 400 ms.
        let after = |workers, released: Nanos, last_request: Nanos| {
            let mut holds = history(&[(0, 1, 10 * MS), (3, 2, 400 * MS)]).holds().to_vec();
            holds[0] = holds[0].with_release_call(released * MS);
            let waits = vec![wait(1, 150 * MS, last_request * MS)];
            let history = History::new(holds, waits, 4);
            let found = measure_recovery(&[pause(100 * MS, workers)], &history, 2, Nanos::MAX);
            (found.0.unwrap().stuck, found.1.iter().map(|time| time.div_ceil(MS)).collect())
        };
        assert_eq!(after(None, 200, 350), (0, vec![250]), "the servers were away");
        assert_eq!(after(None, 600, 550), (0, vec![450]), "its holder was working");
        assert_eq!(after(None, 200, 450), (1, vec![]));
        assert_eq!(after(Some(vec![(0, 1)]), 600, 550), (1, vec![]), "its holder was paused");
    }

    #[test]
    fn only_the_first_failure_of_a_worker_can_be_a_stale_connection() {
        let failed =
            |key, to| Wait { flags: flags::ACQUIRE_FAILED, ..wait(key, (to - 10) * MS, to * MS) };
        let stuck = |waits| {
            let mut holds = history(&[(0, 1, 10 * MS), (3, 2, 400 * MS)]).holds().to_vec();
            holds[0] = holds[0].with_release_call(200 * MS);
            let history = History::new(holds, waits, 4);
            measure_recovery(&[pause(100 * MS, None)], &history, 2, Nanos::MAX).0.unwrap().stuck
        };
        assert_eq!(stuck(vec![failed(1, 450)]), 0);
        assert_eq!(stuck(vec![failed(1, 450), failed(1, 500)]), 1);
        assert_eq!(stuck(vec![failed(3, 450), failed(1, 500)]), 1);
        assert_eq!(stuck(vec![wait(1, 440 * MS, 450 * MS)]), 1, "the server rejected it");
    }

    #[test]
    fn unconfirmed_injection_counts_only_as_planned() {
        let silent = Injection { proof: None, ..pause(100, None) };
        let history = history(&[(0, 1, 10), (3, 1, 170)]);
        let (counts, recoveries) = measure_recovery(&[silent], &history, 2, Nanos::MAX);
        assert_eq!(counts, Some(Injections { planned: 1, ..Injections::default() }));
        assert_eq!(recoveries, [] as [u64; 0]);
    }

    #[test]
    fn reentering_a_leftover_hold_is_not_recovery() {
        let mut history = history(&[(0, 1, 10), (0, 1, 170), (0, 1, 300), (3, 1, 900)]);
        history.arrays.holds[1].flags = flags::STILL_HELD;
        history.arrays.holds[2].flags = flags::STILL_HELD;
        let after = |load_end| {
            let (counts, recoveries) = measure_recovery(&[pause(100, None)], &history, 2, load_end);
            (counts.unwrap().stuck, recoveries)
        };
        assert_eq!(after(1_000), (0, vec![800]));
        assert_eq!(after(500), (1, vec![]));
    }
}
