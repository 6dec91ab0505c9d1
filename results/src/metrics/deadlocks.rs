//! Deadlocks between operations that hold one lock and wait for another.
//!
//! A deadlock begins when a wait closes a cycle of such operations, and lasts until the first of
//! their waits ends.

use std::collections::HashMap;

use history::event::{Nanos, OpId, flags};
use history::paging::array::Paged;
use serde::{Deserialize, Serialize};

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::stats::median::median;

/// The deadlocks that began in the window of one trial.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Deadlocks {
    /// Ended by the server, which rejected an acquire.
    pub(crate) detected: u64,
    /// Ended by an acquire timeout.
    pub(crate) timed_out: u64,
    /// Ended by the expiry of a lease.
    pub(crate) expired: u64,
    /// Ended by another error, or by the end of the trial.
    pub(crate) other: u64,
    /// Their median duration in microseconds.
    pub(crate) median_us: Option<f64>,
    /// The share of the window in which at least one existed.
    pub(crate) share: f64,
}

/// How a wait ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum WaitOutcome {
    Granted,
    Rejected,
    TimedOut,
    Failed,
}

/// An operation's wait for the key `awaited`.
#[derive(Clone, Copy)]
struct Attempt {
    op: OpId,
    awaited: u32,
    from: Nanos,
    to: Nanos,
    end: WaitOutcome,
    /// The end of the lease, if the wait ended in one.
    valid_until: Nanos,
}

/// A wait during which the operation held the key `held`, whose lease ended at `valid_until`.
#[derive(Clone, Copy)]
struct NestedWait {
    held: u32,
    valid_until: Nanos,
    awaited: u32,
    from: Nanos,
    to: Nanos,
    end: WaitOutcome,
}

/// The waits of operations that already held a lock, by their start.
fn nested_waits(history: &History) -> Paged<NestedWait> {
    let granted = history.holds().iter().map(|hold| Attempt {
        op: hold.op,
        awaited: hold.key,
        from: hold.wait_start(),
        to: hold.start,
        end: WaitOutcome::Granted,
        valid_until: hold.valid_until(),
    });
    let others = history.waits().iter().map(|wait| {
        let end = if wait.flags & flags::ABORTED != 0 {
            WaitOutcome::Rejected
        } else if wait.perhaps || wait.flags & flags::ACQUIRE_FAILED != 0 {
            WaitOutcome::Failed
        } else {
            WaitOutcome::TimedOut
        };
        Attempt {
            op: wait.op,
            awaited: wait.key,
            from: wait.from,
            to: wait.to,
            end,
            valid_until: 0,
        }
    });
    let attempts = granted.chain(others).collect::<Paged<_>>().sorted_by_key(|it| it.op);

    // An operation holds the first key that it acquires while it waits for any other.
    let mut nested = Paged::default();
    for op_attempts in attempts.chunk_by(|one, next| one.op == next.op) {
        let granted = op_attempts.iter().filter(|it| it.end == WaitOutcome::Granted);
        let Some(first) = granted.min_by_key(|it| it.to) else { continue };
        let held = first.awaited;
        let valid_until = first.valid_until;
        for &Attempt { awaited, from, to, end, .. } in
            op_attempts.iter().filter(|it| it.awaited != held)
        {
            nested.push(NestedWait { held, valid_until, awaited, from, to, end });
        }
    }
    nested.sorted_by_key(|it| it.from)
}

/// The cycle that `wait` closes, if any. `by_held` has the latest wait of the holder of each key.
fn cycle<'a>(
    wait: &'a NestedWait,
    by_held: &HashMap<u32, &'a NestedWait>,
) -> Option<Vec<&'a NestedWait>> {
    let mut members = vec![wait];
    let mut key = wait.awaited;
    while key != wait.held {
        let next = by_held.get(&key).filter(|it| it.to > wait.from)?;
        // Waiting behind an existing deadlock does not make a new one.
        if members.iter().any(|it| it.held == key) {
            return None;
        }
        members.push(next);
        key = next.awaited;
    }
    Some(members)
}

impl Deadlocks {
    pub(crate) fn of(history: &History, window: Window<'_>) -> Self {
        let waits = nested_waits(history);
        let mut found = Self::default();
        let mut by_held = HashMap::new();
        let mut lengths = Vec::new();
        let mut covered = 0;
        let mut covered_until = 0;

        for wait in &*waits {
            by_held.insert(wait.held, wait);
            let Some(members) = cycle(wait, &by_held) else { continue };

            let until = members.iter().map(|it| it.to).min().unwrap_or(wait.to);
            let Some(count) = found.counter_for(&members, until) else { continue };
            if window.holds(wait.from) {
                *count += 1;
                lengths.push((until - wait.from) as f64 / 1e3);
            }

            // Time in which several deadlocks existed counts once.
            covered += window.share(wait.from.max(covered_until), until.max(covered_until));
            covered_until = covered_until.max(until);
        }

        let share = covered as f64 / window.length().max(1) as f64;
        Self { median_us: median(lengths), share, ..found }
    }

    /// The counter for whatever ended the cycle of `members` at `until`; `None` if the cycle was
    /// not a deadlock.
    fn counter_for(&mut self, members: &[&NestedWait], until: Nanos) -> Option<&mut u64> {
        let any_ended = |end| members.iter().any(|wait| wait.end == end);
        let expired =
            members.iter().any(|wait| wait.end == WaitOutcome::Granted && wait.to == until)
                && members.iter().any(|wait| wait.valid_until <= until);

        if any_ended(WaitOutcome::Rejected) {
            Some(&mut self.detected)
        } else if expired {
            Some(&mut self.expired)
        } else if any_ended(WaitOutcome::TimedOut) {
            Some(&mut self.timed_out)
        } else if any_ended(WaitOutcome::Failed) {
            Some(&mut self.other)
        } else {
            // All were granted at once, so the lock does not exclude.
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use history::hold::Hold;

    use super::*;
    use crate::analysis::wait::Wait;

    const MS: Nanos = 1_000_000;

    /// Each worker holds the key with its number, and has a failed wait `(key, from, to, flags)`.
    fn deadlocks(waits: &[(u32, Nanos, Nanos, u16)]) -> Deadlocks {
        let op = |worker| OpId::new(worker, 0);
        let holds = (0..).zip(waits).map(|(worker, _)| Hold::begun(op(worker), worker, MS));
        let waits = (0..).zip(waits).map(|(worker, &(key, from, to, flags))| Wait {
            op: op(worker),
            key,
            from: from * MS,
            to: to * MS,
            flags,
            perhaps: false,
            unanswered: false,
        });
        let history = History::new(holds.collect(), waits.collect(), 4);
        Deadlocks::of(&history, Window::new(0, 100 * MS))
    }

    #[test]
    fn a_cycle_lasts_from_its_last_wait_until_the_first_ends() {
        let found = deadlocks(&[(1, 2, 52, 0), (2, 5, 55, 0), (0, 12, 62, 0), (0, 20, 70, 0)]);
        let median_us = Some(40_000.0);
        let share = 0.4;
        assert_eq!(found, Deadlocks { timed_out: 1, median_us, share, ..Deadlocks::default() });
    }

    #[test]
    fn a_rejection_counts_as_detection_even_if_it_is_read_last() {
        let found = deadlocks(&[(1, 2, 11, 0), (0, 10, 12, flags::ABORTED)]);
        assert_eq!((found.detected, found.timed_out, found.median_us), (1, 0, Some(1_000.0)));
    }

    #[test]
    fn chains_and_consecutive_waits_are_not_deadlocks() {
        assert_eq!(deadlocks(&[(1, 2, 50, 0), (2, 3, 50, 0)]), Deadlocks::default());
        assert_eq!(deadlocks(&[(1, 2, 10, 0), (0, 11, 20, 0)]), Deadlocks::default());
    }
}
