//! Periods in which clients requested locks and acquired none.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::history::event::{Nanos, OpId, flags};
use crate::history::injection::Injection;
use crate::metrics::impact::Span;
use crate::paging::array::Paged;

/// The acquires of some clients, over all keys, in the order in which they returned.
pub(super) struct Acquires(Paged<Acquire>);

/// The time between two acquisitions.
pub(crate) struct Gap {
    start: Nanos,
    /// The next acquisition; `None` if there was none.
    pub(crate) end: Option<Nanos>,
    /// Excludes any time before a client first waited for a key that was not in use.
    pub(super) length: Span,
}

#[derive(Clone, Copy)]
struct Acquire {
    called: Nanos,
    returned: Nanos,
    granted: bool,
    /// When this acquire began to wait for a key that was not in use; `Nanos::MAX` if it never did.
    /// `Acquires::of` then lowers it to the minimum over this acquire and all that returned later.
    waiting_since: Nanos,
}

impl Acquires {
    pub(super) fn of(history: &History, include: impl Fn(OpId) -> bool) -> Self {
        let mut all = Paged::default();
        for (holds, waits) in by_key(history.holds(), history.waits()) {
            let holds: Paged<_> = holds.iter().filter(|hold| include(hold.op)).collect();
            let granted = holds.iter().map(|hold| (hold.wait_start(), hold.start, true));
            let others = waits
                .iter()
                .filter(|wait| include(wait.op) && wait.flags & flags::CONTENDER == 0)
                .map(|wait| (wait.from, wait.to, false));
            let of_key: Paged<_> = granted.chain(others).collect();
            let of_key = of_key.sorted_by_key(|(_, returned, _)| *returned);
            let mut first_call = Nanos::MAX;
            all.extend(of_key.iter().rev().map(|&(called, returned, granted)| {
                // An acquisition also ends the outage of the waiters that it overtakes.
                first_call = first_call.min(called);
                let wanted = if granted { first_call } else { called };
                // Time spent waiting for an included client to release the key is not an outage.
                let holder = holds[..holds.partition_point(|hold| hold.start < returned)].last();
                let waiting_since = match holder.and_then(|hold| hold.release_call()) {
                    Some(released) if released <= returned => wanted.max(released),
                    Some(_) if !granted => Nanos::MAX,
                    Some(_) => called,
                    None => wanted,
                };
                Acquire { called, returned, granted, waiting_since }
            }));
        }
        let mut all = all.sorted_by_key(|it| it.returned);
        let mut waiting_since = Nanos::MAX;
        for acquire in all.iter_mut().rev() {
            waiting_since = waiting_since.min(acquire.waiting_since);
            acquire.waiting_since = waiting_since;
        }
        Self(all)
    }

    fn after(&self, from: Nanos) -> &[Acquire] {
        &self.0[self.0.partition_point(|it| it.returned <= from)..]
    }

    /// How many acquires were pending between `from` and `to`, and how many of them succeeded
    /// before `to`.
    pub(super) fn served(&self, from: Nanos, to: Nanos) -> (u64, u64) {
        let pending = self.after(from).iter().filter(|it| it.called < to);
        pending.fold((0, 0), |(all, served), it| {
            (all + 1, served + u64::from(it.granted && it.returned < to))
        })
    }

    /// The gaps between acquisitions after `from`.
    pub(super) fn gaps(&self, mut from: Nanos) -> impl Iterator<Item = Gap> {
        self.after(from).split_inclusive(|it| it.granted).filter_map(move |gap| {
            let last = gap.last().filter(|_| gap[0].waiting_since != Nanos::MAX)?;
            let start = std::mem::replace(&mut from, last.returned);
            let waited = last.returned.saturating_sub(start.max(gap[0].waiting_since));
            let end = last.granted.then_some(last.returned);
            Some(Gap { start, end, length: Span::of(waited, !last.granted) })
        })
    }

    /// The longest gap that starts between `from` and `to`.
    pub(super) fn longest_gap(&self, from: Nanos, to: Nanos) -> Option<Gap> {
        self.gaps(from).take_while(|gap| gap.start <= to).max_by_key(|gap| gap.length.us)
    }
}

/// The outage of all clients that `injection` caused; `None` unless it affected the servers.
pub(crate) fn outage(injection: &Injection, history: &History) -> Option<Gap> {
    let (begun, ended) = injection.active_interval().filter(|_| injection.workers.is_none())?;
    let all = history.derived(|| Acquires::of(history, |_| true));
    all.longest_gap(injection.degraded.map_or(begun, |(from, _)| from), ended)
}
