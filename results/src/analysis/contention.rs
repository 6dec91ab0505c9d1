//! Which grants somebody else wanted as well.

use crate::analysis::by_key::each_key;
use crate::analysis::wait::{Wait, latest_ends, of_key};
use crate::history::event::{Nanos, flags};
use crate::history::hold::{Hold, UNIT};

/// Holds keep such times to a microsecond. Two operations must have met for longer than two of them may be off: a worker
/// whose next operation follows its last one at once does not compete with itself.
pub(super) const BLUR: Nanos = 2 * UNIT;

/// Marks those of `holds` (sorted by key, then by start) during which another operation certainly tried to get the lock,
/// or had it: in the interval in which this one perhaps held it, from the request that won to the answer of the release.
///
/// Readers do not compete with each other: theirs are marked if somebody wanted the lock alone.
pub(crate) fn mark(holds: &mut [Hold], waits: &[Wait]) {
    each_key(holds, |holds| {
        let waits = of_key(waits, holds[0].key);
        by_later(holds);
        by_earlier(holds);
        if waits.is_empty() {
            return;
        }
        by_waits(holds, waits, |hold| !hold.has(flags::SHARED));
        if holds.iter().any(|hold| hold.has(flags::SHARED)) {
            let alone = waits.iter().filter(|wait| wait.flags & flags::SHARED == 0);
            by_waits(holds, &alone.copied().collect::<Vec<_>>(), |hold| hold.has(flags::SHARED));
        }
    });
}

/// A time for those who share with other readers, and one for everybody else.
struct Rivals {
    /// Of all.
    any: Nanos,
    /// Of those who want the lock alone.
    alone: Nanos,
}

impl Rivals {
    /// What counts for `hold`.
    const fn of(&self, hold: &Hold) -> Nanos {
        if hold.has(flags::SHARED) { self.alone } else { self.any }
    }

    /// Takes the time of `hold` into account by `choose`.
    fn note(&mut self, hold: &Hold, time: Nanos, choose: fn(Nanos, Nanos) -> Nanos) {
        self.any = choose(self.any, time);
        if !hold.has(flags::SHARED) {
            self.alone = choose(self.alone, time);
        }
    }
}

/// A later hold began after this one did, so they met if the later one was wanted before this one was over.
fn by_later(holds: &mut [Hold]) {
    let mut wanted = Rivals { any: Nanos::MAX, alone: Nanos::MAX };
    for hold in holds.iter_mut().rev() {
        hold.contended = wanted.of(hold).saturating_add(BLUR) < hold.last_seen();
        wanted.note(hold, hold.wait_start(), Nanos::min);
    }
}

fn by_earlier(holds: &mut [Hold]) {
    let mut seen = Rivals { any: 0, alone: 0 };
    for hold in holds {
        // Written where it changes: most are marked already, and there are millions.
        if !hold.contended && seen.of(hold) > hold.request_sent() + BLUR {
            hold.contended = true;
        }
        seen.note(hold, hold.last_seen(), Nanos::max);
    }
}

/// Marks those of `holds` that are `meant` and that one of `waits` met.
fn by_waits(holds: &mut [Hold], waits: &[Wait], meant: impl Fn(&Hold) -> bool) {
    let ends = latest_ends(waits);
    for hold in holds.iter_mut().filter(|hold| meant(hold)) {
        let (sent, last) = (hold.request_sent() + BLUR, hold.last_seen());
        let before = waits.partition_point(|wait| wait.from.saturating_add(BLUR) < last);
        hold.contended |= before > 0 && ends[before - 1] > sent;
    }
}
