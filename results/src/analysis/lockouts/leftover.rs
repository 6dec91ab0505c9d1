//! Finds workers that keep re-entering a leftover hold: one that an earlier operation left on the
//! server. The lock is reentrant, so only that worker can still acquire it.

use std::ops::Range;

use history::event::flags;
use history::hold::Hold;
use text::message::message;

use super::lockout::Lockout;

/// Whether `hold` re-entered a leftover hold. Normally the release reply shows this, by reporting
/// the lock as still held. If the release failed, `hold` counts as a re-entry when the `previous`
/// hold belongs to the same worker and may also have been left on the server.
fn reenters(previous: Option<&Hold>, hold: &Hold) -> bool {
    hold.has(flags::STILL_HELD)
        || hold.has(flags::RELEASE_FAILED)
            && hold.is_exclusive()
            && previous.is_some_and(|previous| {
                previous.op.worker() == hold.op.worker()
                    && previous.has(flags::STILL_HELD | flags::RELEASE_FAILED)
            })
}

/// The indices of the next run of consecutive re-entries by one worker among the `holds` of a key,
/// from index `from` on.
pub(crate) fn next_run(holds: &[Hold], from: usize) -> Option<Range<usize>> {
    let reentry = |index: &usize| reenters(holds[..*index].last(), &holds[*index]);
    let start = (from..holds.len()).find(reentry)?;
    let over =
        |index: &usize| !reentry(index) || holds[*index].op.worker() != holds[start].op.worker();
    Some(start..(start..holds.len()).find(over).unwrap_or(holds.len()))
}

/// Returns a lockout for each run of re-entries that the server confirmed, and for an unconfirmed
/// run that includes the key's last hold.
pub(crate) fn find(holds: &[Hold]) -> impl Iterator<Item = Lockout<'_>> {
    let runs = std::iter::successors(next_run(holds, 0), |run| next_run(holds, run.end));
    runs.filter_map(|run| {
        let first = &holds[run.start];
        let last = &holds[run.end - 1];
        let proved = holds[run.clone()].iter().any(|hold| hold.has(flags::STILL_HELD));

        let worker = first.op.worker();
        let cause = if proved {
            message!("lockout-leftover-reentered", count_worker = worker)
        } else {
            message!("lockout-releases-failed", count_worker = worker)
        };
        (proved || run.end == holds.len()).then(|| Lockout {
            key: first.key,
            from: first.start,
            to: last.last_seen(),
            after: Some(first),
            owner: Some(worker),
            proved,
            cause,
        })
    })
}
