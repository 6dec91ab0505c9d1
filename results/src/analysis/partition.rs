//! Analyses network partitions (cuts): what the clients on each side did, whether the lock rejected
//! all requests, and whether a key was owned on both sides at once.

use history::event::{Nanos, OpId, Released, flags};
use history::hold::Hold;
use history::injection::property::Property;
use history::injection::{Cut, Injection};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{History, Wait};
use crate::analysis::overlaps::exclude;
use crate::analysis::tally::{epsilon, reported};

/// One of the two sides of a partition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PartitionSide {
    /// The side of the old leader.
    Minority,
    Majority,
}

/// A confirmed partition with servers and clients on both sides.
#[derive(Clone, Copy)]
pub(crate) struct Partition<'a> {
    pub(crate) cut: &'a Cut,
    pub(crate) from: Nanos,
    /// The time from which the majority side had a leader; `from` if no other server took over.
    elected: Nanos,
}

impl<'a> Partition<'a> {
    pub(crate) fn of(injection: &'a Injection) -> Option<Self> {
        let from = injection.effective_at()?;
        Some(Self { cut: injection.cut.as_ref()?, from, elected: injection.back.unwrap_or(from) })
    }

    /// Whether `hold` was granted during the cut. A client that was already queued may learn just
    /// after the cut of a grant that was committed before it. Such a hold does not count.
    pub(crate) fn is_new(self, hold: &Hold) -> bool {
        hold.start < self.cut.healed
            && (hold.wait_start() >= self.from || hold.request_sent() >= self.elected)
    }

    /// The side on which `op` ran.
    pub(crate) fn side_of(self, op: OpId) -> PartitionSide {
        if self.cut.isolates(op) { PartitionSide::Minority } else { PartitionSide::Majority }
    }

    /// Whether one of `holds` was granted on `side` during the cut.
    pub(crate) fn granted(self, holds: &[Hold], side: PartitionSide) -> bool {
        holds.iter().any(|hold| self.is_new(hold) && self.side_of(hold.op) == side)
    }

    /// Whether a client on `side` called acquire for the key of `holds` and `waits`, from `since`
    /// until the cut healed.
    fn asked(self, holds: &[Hold], waits: &[Wait], side: PartitionSide, since: Nanos) -> bool {
        let granted = holds.iter().map(|hold| (hold.op, hold.wait_start()));
        let mut calls = granted.chain(waits.iter().map(|wait| (wait.op, wait.from)));
        calls.any(|(op, at)| self.side_of(op) == side && (since..self.cut.healed).contains(&at))
    }

    /// Whether a client on `side` held one of `holds` after the election.
    fn held(self, holds: &[Hold], side: PartitionSide) -> bool {
        holds.iter().any(|hold| {
            self.side_of(hold.op) == side
                && hold.start < self.cut.healed
                && hold.release_call().unwrap_or(hold.end()) > self.elected
        })
    }

    /// Whether the majority side acquired a key that the minority side held, or asked for during
    /// the cut.
    pub(crate) fn is_contested(self, history: &History) -> bool {
        by_key(history.holds(), history.waits()).any(|(holds, waits)| {
            self.granted(holds, PartitionSide::Majority)
                && (self.held(holds, PartitionSide::Minority)
                    || self.asked(holds, waits, PartitionSide::Minority, self.from))
        })
    }

    /// Whether both sides sent acquires and none succeeded, although no client of the majority side
    /// was using a lock.
    fn is_refused(self, history: &History) -> bool {
        let holds = history.holds();
        let waits = history.waits();
        !self.granted(holds, PartitionSide::Minority)
            && !self.granted(holds, PartitionSide::Majority)
            && !self.held(holds, PartitionSide::Majority)
            && self.asked(holds, waits, PartitionSide::Minority, self.from)
            && self.asked(holds, waits, PartitionSide::Majority, self.elected)
    }
}

const fn failed_within(wait: &Wait, from: Nanos, to: Nanos) -> bool {
    wait.flags & flags::ACQUIRE_FAILED != 0 && wait.from >= from && wait.to < to
}

/// The interval in which `injection` kept running servers from granting locks safely. A server that
/// is down does not count: it rejects nothing, so it does not show whether it would have lost a
/// lock.
fn impaired(injection: &Injection) -> Option<(Nanos, Nanos)> {
    if injection.degraded.is_some() {
        return injection.degraded;
    }
    if !injection.has(Property::BlocksAcquires) {
        return None;
    }

    let (from, to) = injection.active_interval()?;
    Some((injection.back.unwrap_or(from), to))
}

/// Whether the lock rejected all requests while the fault of `injection` was active.
pub(crate) fn refused(injection: &Injection, history: &History) -> bool {
    let Some((from, to)) = impaired(injection) else {
        return Partition::of(injection).is_some_and(|it| it.is_refused(history));
    };

    let served = |hold: &Hold| {
        let unaffected = !injection.concerns(hold.op.worker()) && hold.last_seen() > from;
        hold.start < to && (hold.request_sent() >= from || unaffected)
    };
    !history.holds().iter().any(served)
        && by_key(history.holds(), history.waits()).any(|(holds, waits)| {
            waits.iter().any(|wait| failed_within(wait, from, to))
                || withheld(holds, waits, from, to)
        })
}

/// Whether a key was released and then requested well before `to`, but not granted. Every lock
/// client tries a free key at once, so such a delay means that the server withheld the key.
fn withheld(holds: &[Hold], waits: &[Wait], from: Nanos, to: Nanos) -> bool {
    const SLACK: Nanos = 250_000_000;

    let (before, after) = holds.split_at(holds.partition_point(|hold| hold.start < to));
    let Some(last) = before.last() else { return false };

    // A release that was answered only after the fault began may have been held up by it, so it
    // counts even if its reply does not confirm the removal.
    let answered_late = last.release_return().is_some_and(|at| at >= from);
    let freed = |at: &Nanos| {
        *at >= from
            || answered_late
            || reported(last, Released::Removed)
            || reported(last, Released::Unverified)
    };
    let Some(free) = last.release_call().filter(freed) else { return false };

    // An acquire with an unknown outcome may have taken the key before the fault.
    let orphaned = waits.iter().any(|wait| wait.perhaps && (last.start..from).contains(&wait.to));
    let mut pending = waits
        .iter()
        .map(|wait| (wait.from, wait.to))
        .chain(after.iter().map(|hold| (hold.wait_start(), hold.start)));

    // If the release got no reply until the interval ended, the lock is waiting for replication.
    // Acquires that were called before the release are then blocked too, and also count.
    let blocked = free + SLACK < to && last.release_return().is_none_or(|at| at >= to);
    let since = if blocked { from } else { free.max(from) };
    !orphaned
        && pending.any(|(called, returned)| {
            (since..to.saturating_sub(SLACK)).contains(&called) && returned > free + SLACK
        })
}

/// The time until which the server that granted `hold` certainly kept it, as shown by its lease or
/// by a release confirmed earlier than `before`.
pub(crate) fn owned_until(hold: &Hold, before: Nanos) -> Nanos {
    let confirmed = reported(hold, Released::Removed) && hold.last_seen() < before;
    if !confirmed && hold.valid_until() == Nanos::MAX {
        return hold.start;
    }
    hold.release_call().unwrap_or(hold.end()).min(hold.valid_until())
}

/// Whether two servers had granted one key to `earlier` and to `later` at the same time.
pub(crate) fn is_split(history: &History, earlier: &Hold, later: &Hold) -> bool {
    let at = later.start.saturating_add(epsilon(history));
    let both_own = |before| {
        owned_until(earlier, before) > at
            && (owned_until(later, before) > at
                || later.request_sent() > earlier.start.saturating_add(epsilon(history)))
    };

    exclude(earlier, later)
        && history.injections.iter().any(|injection| match Partition::of(injection) {
            Some(Partition { cut, from, .. }) => {
                cut.isolates(earlier.op) != cut.isolates(later.op)
                    && (from..cut.healed).contains(&later.start)
                    && both_own(cut.healed)
            }
            // In a split brain there are two masters, but it is not known which client used which,
            // so any two clients may have been on different sides.
            None => {
                injection.has(Property::SplitsCluster)
                    && !injection.has(Property::SplitsClients)
                    && injection
                        .active_interval()
                        .is_some_and(|(from, to)| (from..to).contains(&later.start))
                    && both_own(Nanos::MAX)
            }
        })
}
