//! Determines which holds were contended, meaning that another operation wanted the same key.

use history::event::{Nanos, flags};
use history::hold::{Hold, UNIT};
use history::paging::array::Paged;
use history::paging::cursor::Cursor;

use crate::analysis::by_key::each_key;
use crate::analysis::wait::{Wait, latest_ends, of_key};

/// A hold stores its request and release times with an error of up to one [`UNIT`] each, so two
/// operations must overlap by more than twice that. Otherwise a worker's back-to-back operations
/// would appear to compete with each other.
pub(super) const ROUNDING_MARGIN: Nanos = 2 * UNIT;

/// Marks each hold during which another operation certainly requested or held the lock. The
/// interval used is the longest possible hold, from the successful request to the release reply.
/// `holds` must be sorted by key, then by start.
///
/// Readers do not compete with each other, so only an exclusive request makes a shared hold
/// contended.
pub(crate) fn mark(holds: &mut [Hold], waits: &[Wait]) {
    each_key(holds, |holds| {
        let waits = of_key(waits, holds[0].key);
        mark_by_later(holds);
        mark_by_earlier(holds);

        if waits.is_empty() {
            return;
        }
        mark_by_waits(holds, waits, |hold| !hold.has(flags::SHARED));
        if holds.iter().any(|hold| hold.has(flags::SHARED)) {
            let exclusive = waits.iter().filter(|wait| wait.flags & flags::SHARED == 0);
            mark_by_waits(holds, &exclusive.copied().collect::<Paged<_>>(), |hold| {
                hold.has(flags::SHARED)
            });
        }
    });
}

/// A running minimum or maximum of the times of competing operations. There are two, because a
/// shared hold competes only with operations that are not shared.
struct Competitors {
    /// The value over all operations.
    any: Nanos,
    /// The value over the operations that are not shared.
    exclusive: Nanos,
}

impl Competitors {
    /// The minimum or maximum over the operations that compete with `hold`.
    const fn of(&self, hold: &Hold) -> Nanos {
        if hold.has(flags::SHARED) { self.exclusive } else { self.any }
    }

    /// Folds in the `time` of `hold`, using `choose` (`min` or `max`).
    fn note(&mut self, hold: &Hold, time: Nanos, choose: fn(Nanos, Nanos) -> Nanos) {
        self.any = choose(self.any, time);
        if !hold.has(flags::SHARED) {
            self.exclusive = choose(self.exclusive, time);
        }
    }
}

/// Marks each hold that had not ended when the acquire of a later hold was called.
fn mark_by_later(holds: &mut [Hold]) {
    let mut wanted = Competitors { any: Nanos::MAX, exclusive: Nanos::MAX };
    for hold in holds.iter_mut().rev() {
        hold.contended = wanted.of(hold).saturating_add(ROUNDING_MARGIN) < hold.last_seen();
        wanted.note(hold, hold.wait_start(), Nanos::min);
    }
}

/// Marks each hold whose successful request was sent before an earlier hold had ended.
fn mark_by_earlier(holds: &mut [Hold]) {
    let mut seen = Competitors { any: 0, exclusive: 0 };
    for hold in holds {
        // Skip holds that are already marked. Most are, so this saves millions of memory writes.
        if !hold.contended && seen.of(hold) > hold.request_sent() + ROUNDING_MARGIN {
            hold.contended = true;
        }
        seen.note(hold, hold.last_seen(), Nanos::max);
    }
}

/// Marks the `selected` holds that overlap one of `waits`.
fn mark_by_waits(holds: &mut [Hold], waits: &[Wait], selected: impl Fn(&Hold) -> bool) {
    let ends = latest_ends(waits);
    let mut cursor = Cursor::default();
    for hold in holds.iter_mut().filter(|hold| selected(hold)) {
        let sent = hold.request_sent() + ROUNDING_MARGIN;
        let last = hold.last_seen();
        let before =
            cursor.partition_point(waits, |wait| wait.from.saturating_add(ROUNDING_MARGIN) < last);
        hold.contended |= before > 0 && ends[before - 1] > sent;
    }
}
