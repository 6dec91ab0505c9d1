//! Finds periods in which a FIFO lock goes to the same worker again and again while the clients
//! ahead of it time out.

use history::event::{Nanos, flags};
use history::hold::Hold;
use text::message::message;

use super::lockout::{Lockout, SLACK, was_blocked};
use crate::analysis::checker::History;
use crate::analysis::obstruction::is_obstructed;
use crate::analysis::wait::Wait;

/// The minimum number of times that a worker must skip the queue. Fewer can be explained by
/// waiters' requests that were delayed in transit.
const SKIPPED_MIN: usize = 5;

/// Finds the streaks of consecutive holds in which one worker monopolised a key. `timeout` is the
/// clients' acquire timeout.
pub(crate) fn find<'a>(
    history: &History,
    holds: &'a [Hold],
    waits: &[Wait],
    timeout: Nanos,
) -> Vec<Lockout<'a>> {
    if waits.is_empty() {
        return Vec::new();
    }

    let same_worker = |one: &Hold, next: &Hold| one.op.worker() == next.op.worker();
    let streaks = holds.chunk_by(same_worker).filter(|streak| streak.len() > SKIPPED_MIN);

    // Skip streaks in which the server replied to a release that the worker still held the lock
    // (`STILL_HELD`), because `leftover::find` reports them.
    let streaks = streaks.filter(|streak| {
        streak.iter().all(|hold| hold.is_exclusive() && !hold.has(flags::STILL_HELD))
    });
    streaks.filter_map(|streak| lockout_in(history, streak, waits, timeout)).collect()
}

/// The lockout within a `streak` of holds of one worker, if the worker skipped the queue often
/// enough and for long enough.
fn lockout_in<'a>(
    history: &History,
    streak: &'a [Hold],
    waits: &[Wait],
    timeout: Nanos,
) -> Option<Lockout<'a>> {
    let skipped: Vec<&[Hold]> = streak
        .windows(2)
        .filter(|pair| skips_queue(history, &pair[0], &pair[1], waits, timeout))
        .collect();
    if skipped.len() < SKIPPED_MIN {
        return None;
    }

    let first = &skipped.first()?[0];
    let last = &skipped.last()?[1];
    let from = first.last_seen();
    let to = last.start;
    if history.running_time(from, to) <= SLACK + history.clocks.widest {
        return None;
    }

    let worker = first.op.worker();
    Some(Lockout {
        key: first.key,
        from,
        to,
        after: Some(first),
        owner: Some(worker),
        proved: true,
        cause: message!("lockout-monopoly", count_worker = worker, count = skipped.len()),
    })
}

/// Whether `next` acquired the key at once although a waiter should have received it after `hold`.
/// That waiter must have called acquire well before `next` did, and its timeout must have ended
/// well after the release.
fn skips_queue(
    history: &History,
    hold: &Hold,
    next: &Hold,
    waits: &[Wait],
    timeout: Nanos,
) -> bool {
    let margin = (timeout / 4).min(SLACK);
    let Some(released) = hold.release_return() else { return false };
    let released = released.saturating_add(history.clocks.widest);

    let expired =
        waits.partition_point(|wait| wait.from.saturating_add(timeout - margin) <= released);
    let mut ahead = waits[expired..].iter().take_while(|wait| {
        wait.from.saturating_add(margin + history.clocks.widest) < next.wait_start()
    });

    next.start - next.wait_start() < margin
        && ahead.any(|wait| {
            wait.op.worker() != hold.op.worker()
                && wait.flags & (flags::OPTIONAL | flags::CONTENDER) == 0
                && wait.to > released
                && was_blocked(history, wait)
                && !is_obstructed(&history.injections, wait.op, wait.from, wait.to)
        })
}
