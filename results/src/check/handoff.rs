//! Measures how an exclusive lock passes from one holder to the next (a handoff), and how much of
//! the time its key is held, being handed off, or idle.

use history::event::{Nanos, flags};
use history::hold::Hold;
use history::paging::array::Paged;
use history::paging::cursor::Cursor;

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{History, Wait};
use crate::analysis::wait::latest_ends;
use crate::analysis::window::Window;
use crate::metrics::latency::Latencies;
use crate::run::{HandOvers, TimeSplit};

/// The exclusive lock with the most acquisitions within the measurement window.
#[derive(Debug, Clone, Copy)]
pub(super) struct BusiestKey {
    pub(super) key: u32,
    pub(super) grants: u64,
    pub(super) split: TimeSplit,
}

impl BusiestKey {
    /// The busiest key of `window`; `None` if no exclusive lock was acquired in it.
    pub(super) fn find(history: &History, window: Window<'_>) -> Option<Self> {
        Some(Self::of(&busiest(history, window, |_| {})?, window))
    }

    pub(super) fn of(flow: &KeyHandoffs, window: Window<'_>) -> Self {
        Self { key: flow.key, grants: flow.grants, split: flow.time_split(window) }
    }
}

/// Passes the handoffs of each key to `visit`, and returns those of the key with the most
/// acquisitions in `window`. The others are dropped, because there may be a million.
pub(super) fn busiest(
    history: &History,
    window: Window<'_>,
    visit: impl FnMut(&KeyHandoffs),
) -> Option<KeyHandoffs> {
    let keys = by_key(history.holds(), history.waits());
    let flows = keys.map(|(holds, waits)| flow(holds, waits, window, history.clocks.widest));
    flows.inspect(visit).filter(|flow| flow.grants > 0).max_by_key(|flow| flow.grants)
}

/// The time that each handoff had taken when the trial cancelled its waiter: the key was released before
/// the end of `window`, and nobody acquired it again.
pub(super) fn unfinished(history: &History, window: Window<'_>) -> impl Iterator<Item = Nanos> {
    by_key(history.holds(), history.waits()).filter_map(move |(holds, waits)| {
        let released = holds.last().filter(|hold| hold.is_exclusive())?.release_call()?;
        let waiters = waits.iter().filter(|it| it.from <= released && history.was_cancelled(it));
        let cancelled = waiters.map(|wait| wait.to).max()?;
        (window.share(released, cancelled) > 0).then(|| cancelled - released)
    })
}

/// Handoff statistics of one key.
#[derive(Debug, Default)]
pub(crate) struct KeyHandoffs {
    pub(crate) key: u32,
    /// Acquisitions within the measurement window.
    pub(crate) grants: u64,
    /// The number of handoffs by type: to a waiter, to a new arrival that overtook the waiters
    /// (barging), with no client waiting, or overlapping the previous hold.
    pub(crate) counts: HandOvers,
    /// Time from the release call to the next acquisition, if the next holder was already waiting.
    pub(crate) latencies: Option<Latencies>,
    /// Total nanoseconds from a release to the next acquisition while any client was waiting, even
    /// if a new arrival got the lock.
    free_sum: u128,
    /// Total nanoseconds of the holds that began within the window.
    hold_sum: u128,
    /// Nanoseconds of the window in which the key was held.
    work: Nanos,
    /// Nanoseconds of the window in which the key was free and had waiters.
    wanted: Nanos,
}

/// Computes the handoff statistics of one key from its sorted `holds` and `waits`. They are empty
/// for a key with shared holds or permits, which has no handoffs.
///
/// A handoff starts at the last release call before an acquisition. A hold that was never released
/// starts none. An acquisition before that release counts as an overlap, so latencies are never
/// negative. Across hosts, an overlap within the clock `margin` is a handoff of length 0.
pub(crate) fn flow(
    holds: &[Hold],
    waits: &[Wait],
    window: Window<'_>,
    margin: Nanos,
) -> KeyHandoffs {
    if holds.iter().any(|hold| hold.has(flags::SHARED | flags::PERMIT)) {
        return KeyHandoffs::default();
    }

    let wanted = wanted_since(holds);
    let ends = latest_ends(waits);
    let mut cursor = Cursor::default();
    let key = holds.first().map_or(0, |hold| hold.key);
    let mut flow = KeyHandoffs { key, ..KeyHandoffs::default() };

    let mut last_end: Option<HoldEnd> = None;
    for (index, hold) in holds.iter().enumerate() {
        let end = hold.occupied_until();

        // Time that an earlier hold also covers is counted only once.
        let held_from = hold.start.max(last_end.map_or(0, |last| last.at));
        flow.held(held_from, end, hold, window);

        if let Some(last) = last_end {
            let is_within_margin =
                margin > 0 && last.at.min(end) <= hold.start.saturating_add(margin);
            let free_from = if is_within_margin { last.at.min(hold.start) } else { last.at };

            // Another waiter either acquired the key after this hold, or never did.
            let denied = cursor.partition_point(waits, |wait| wait.from <= free_from);
            let denied_until = denied.checked_sub(1).map_or(0, |last| ends[last]);
            let others_waited = wanted.get(index + 1).is_some_and(|since| *since <= free_from)
                || denied_until > hold.start;

            if last.released || hold.start < free_from {
                flow.handed_over(free_from, hold, others_waited, window);
            }

            // The free key is wanted by waiters that later time out, and by later holders.
            let denied_until = denied_until.min(hold.start).max(free_from);
            flow.wanted += window.share(free_from, denied_until);
            flow.wanted += window.share(wanted[index].max(denied_until), hold.start);
        }

        last_end = last_end.max(Some(HoldEnd { at: end, released: hold.release_call().is_some() }));
    }
    flow
}

/// The end of a hold, ordered by time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct HoldEnd {
    at: Nanos,
    /// Whether the hold ended with a release.
    released: bool,
}

/// For each hold, the earliest acquire call among it and all later holds.
fn wanted_since(holds: &[Hold]) -> Paged<Nanos> {
    let mut wanted: Paged<Nanos> = holds.iter().map(Hold::wait_start).collect();
    let mut earliest = Nanos::MAX;
    for called in wanted.iter_mut().rev() {
        earliest = earliest.min(*called);
        *called = earliest;
    }
    wanted
}

impl KeyHandoffs {
    /// Counts `hold`, which kept the key from `from` to `to`.
    fn held(&mut self, from: Nanos, to: Nanos, hold: &Hold, window: Window<'_>) {
        self.work += window.share(from, to);
        if window.holds(hold.start) {
            self.grants += 1;
            self.hold_sum += u128::from(to.saturating_sub(hold.start));
        }
    }

    /// Counts the handoff to `next` of a key that was free from `free_from`.
    fn handed_over(
        &mut self,
        free_from: Nanos,
        next: &Hold,
        others_waited: bool,
        window: Window<'_>,
    ) {
        if !window.holds(next.start) {
            return;
        }
        let Some(latency) = next.start.checked_sub(free_from) else {
            self.counts.overlapped += 1;
            return;
        };

        if next.wait_start() <= free_from {
            self.counts.to_waiter += 1;
            self.free_sum += u128::from(latency);
            self.latencies.get_or_insert_default().record(latency);
        } else if others_waited {
            self.counts.barged += 1;
            self.free_sum += u128::from(latency);
        } else {
            self.counts.idle += 1;
        }
    }

    /// Splits the window into the fractions in which the key was held, being handed off, and idle.
    pub(crate) fn time_split(&self, window: Window<'_>) -> TimeSplit {
        let share = |nanos: Nanos| nanos as f64 / window.length().max(1) as f64;
        let work = share(self.work);
        let hand_over = share(self.wanted);
        TimeSplit { work, hand_over, idle: (1.0 - work - hand_over).max(0.0) }
    }

    /// The key's throughput limit, 1 / (mean hold time + mean handoff latency), and its achieved
    /// throughput, both per second.
    ///
    /// Handoffs to barging clients are included. They are faster than handoffs to waiters, so
    /// without them the achieved rate could exceed the limit. `None` if no client ever waited, or
    /// if holds overlapped, because the lock is then not serial.
    pub(crate) fn ceiling(&self, window: Window<'_>) -> Option<(f64, f64)> {
        let HandOvers { to_waiter, barged, overlapped, .. } = self.counts;
        let hand_overs = to_waiter + barged;
        if hand_overs == 0 || self.grants == 0 || overlapped > 0 {
            return None;
        }

        let hold = self.hold_sum as f64 / self.grants as f64;
        let hand_over = self.free_sum as f64 / hand_overs as f64;
        let cycle = hold + hand_over;
        (cycle > 0.0).then(|| (1e9 / cycle, self.grants as f64 / window.seconds()))
    }
}
