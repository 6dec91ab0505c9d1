//! Violation A18 (see `docs/correctness.md`): a lock stayed free while a client waited for it.

use history::event::{Event, Nanos, OpId};
use history::hold::Hold;
use history::verdict::{Finding, ViolationKind};
use text::message::{Message, message};

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::obstruction::longest_unobstructed;
use crate::analysis::tally::{Millis, Tally, called, granted, named, released};
use crate::analysis::wait::{Wait, latest_ends};

/// Finds gaps longer than the bound in which a lock was certainly free while a client waited for
/// it.
///
/// A lock is certainly free from the end of all earlier holds until the next successful request is
/// sent. A hold ends with its release reply. Without a reply, it ends one lease length after the
/// client last certainly held the lock, and no earlier than its lease.
///
/// An acquire with an unknown outcome may hold the lock. If such an acquire ended after the last
/// acquisition that precedes a gap, the gap is checked only up to the time when that acquire was
/// called. Time in which a fault obstructed a waiter, or a host or a client stalled, is excluded.
///
/// A waiter begins to sleep only when its last attempt has been answered, so the time of one late
/// reply is excluded too. Further ones are not: they reject a client although the lock is free.
///
/// The opportunities for a violation are checked gaps that began with a client waiting. They
/// include gaps that ended in an acquisition sooner than any lease could expire: an unanswered
/// acquire cannot have held the lock there, because only expiry would have freed it.
pub(crate) struct LostWakeUp {
    /// How long a waiter of a free lock may sleep, in nanoseconds.
    pub(crate) bound_ns: Nanos,
}

/// An interval in which a lock was certainly free, and the operation that waited longest in it.
struct Gap {
    /// Index of the last hold before the gap.
    after: usize,
    waiter: OpId,
    from: Nanos,
    to: Nanos,
    /// Whether it counts as an opportunity for a violation.
    exposed: bool,
}

impl Checker for LostWakeUp {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostWakeUp
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let margin = history.clocks.widest;
        // Across hosts both ends of a gap are estimates, so allow for the clock error at each end.
        let bound = self.bound_ns.saturating_add(2 * margin);

        for (holds, waits) in by_key(history.holds(), history.waits()) {
            let mut gaps = self.gaps(holds, waits, margin, &mut tally);
            gaps.reverse();

            for gap in &mut gaps {
                let waited = (&holds[gap.after + 1..], waits);
                (gap.from, gap.to) =
                    longest_unobstructed(&history.injections, (gap.from, gap.to), waited);
            }

            for gap in gaps.into_iter().filter(|gap| gap.length() > self.bound_ns) {
                let in_flight = longest_reply(history, holds[gap.after].key, &gap);
                if history.running_time(gap.from, gap.to).saturating_sub(in_flight) > bound {
                    tally.violation_at(gap.from, || self.describe(holds, &gap));
                } else if gap.exposed {
                    // A stall, a late reply or the clock error could explain this gap.
                    tally.remove_opportunity();
                }
            }
        }
        tally.conclude_if_tried(history, &message!("unknown-never-free"))
    }
}

impl LostWakeUp {
    /// The gaps of one key that are longer than the bound, latest first. Adds the opportunities
    /// among all gaps to `tally`.
    fn gaps(&self, holds: &[Hold], waits: &[Wait], margin: Nanos, tally: &mut Tally) -> Vec<Gap> {
        let mut hold_ends = HoldEnds::new(holds);
        let mut unknown = UnknownAcquires::new(waits);
        let wait_ends = latest_ends(waits);
        let lease = if unknown.any_unanswered() { shortest_lease(holds) } else { 0 };

        // Among the holds after the gap: the earliest successful request, and the earliest acquire
        // call with its operation.
        let mut first_request = Nanos::MAX;
        let mut first_acquire = (Nanos::MAX, OpId(0));

        let mut gaps = Vec::new();
        for (after, hold) in holds.iter().enumerate().rev() {
            let (first_call, first_caller) = first_acquire;

            // The lock was certainly free in `begin..until`. It stayed free up to `likely_until`,
            // unless an unanswered acquire took it.
            let begin = hold_ends.at(after);
            let likely_until =
                first_request.min(unknown.first_since(hold.start.saturating_sub(margin)));
            let until = likely_until.min(unknown.unanswered);

            let ended_within_lease = || {
                holds.get(after + 1).is_some_and(|next| next.start < begin.saturating_add(lease))
            };
            let was_free = begin < until || begin < likely_until && ended_within_lease();
            let exposed = was_free && (first_call <= begin || waiting_at(begin, waits, &wait_ends));
            if exposed {
                tally.add_opportunities(1);
            }

            // The longest waiter either acquired the lock later or never did.
            if until.saturating_sub(begin) > self.bound_ns {
                let gap = |waiter, from, to| Gap { after, waiter, from, to, exposed };
                let granted = gap(first_caller, first_call.max(begin), until);
                let denied = longest_wait(begin, until, waits, &wait_ends)
                    .map(|(waiter, from, to)| gap(waiter, from, to));
                let longest = [Some(granted), denied].into_iter().flatten().max_by_key(Gap::length);
                gaps.extend(longest.filter(|gap| gap.length() > self.bound_ns));
            }

            first_request = first_request.min(hold.request_sent());
            first_acquire = first_acquire.min((hold.wait_start(), hold.op));
        }
        gaps
    }

    fn describe(&self, holds: &[Hold], gap: &Gap) -> (Message, Vec<Event>) {
        let before = &holds[gap.after];
        let what = message!(
            "lost-wake-up",
            count_key = before.key,
            what = named(gap.waiter),
            time = Millis(gap.to - gap.from),
            limit = Millis(self.bound_ns)
        );

        let mut evidence = released(before);
        evidence.push(called(gap.waiter, before.key, gap.from));
        evidence.extend(holds.get(gap.after + 1).map(granted));
        (what, evidence)
    }
}

impl Gap {
    const fn length(&self) -> Nanos {
        self.to.saturating_sub(self.from)
    }
}

/// Acquires of one key with an unknown outcome. Query in descending time order.
struct UnknownAcquires {
    /// The return and call times of the acquires that returned before the time of the last query,
    /// sorted by return time.
    by_end: Vec<(Nanos, Nanos)>,
    /// The earliest call among the acquires that returned at or after the time of the last query.
    earliest_call: Nanos,
    /// The earliest call among the acquires that never returned; `Nanos::MAX` if there is none.
    unanswered: Nanos,
}

impl UnknownAcquires {
    fn new(waits: &[Wait]) -> Self {
        let mut by_end = Vec::new();
        let mut unanswered = Nanos::MAX;
        for wait in waits.iter().filter(|wait| wait.perhaps) {
            if wait.unanswered {
                unanswered = unanswered.min(wait.from);
            } else {
                by_end.push((wait.to, wait.from));
            }
        }
        by_end.sort_unstable();
        Self { by_end, earliest_call: Nanos::MAX, unanswered }
    }

    const fn any_unanswered(&self) -> bool {
        self.unanswered != Nanos::MAX
    }

    /// The earliest call among the acquires that returned at `time` or later.
    fn first_since(&mut self, time: Nanos) -> Nanos {
        while let Some((_, from)) = self.by_end.pop_if(|(to, _)| *to >= time) {
            self.earliest_call = self.earliest_call.min(from);
        }
        self.earliest_call
    }
}

/// For each hold of a key, the time by which it and all earlier holds had certainly ended. Query in
/// descending order.
///
/// The times are computed for one chunk of holds at a time, because storing all of them would add
/// an eighth to the history's memory.
struct HoldEnds<'a> {
    holds: &'a [Hold],
    /// For each chunk, the latest end of all holds before it.
    before: Vec<Nanos>,
    /// The index of the cached chunk, whose times are in `times`.
    chunk: usize,
    times: Vec<Nanos>,
}

impl<'a> HoldEnds<'a> {
    /// Holds per chunk.
    const CHUNK: usize = 4096;

    fn new(holds: &'a [Hold]) -> Self {
        let mut latest = 0;
        let before = holds.chunks(Self::CHUNK).map(|chunk| {
            let before = latest;
            latest = chunk.iter().map(ended_by).fold(latest, Nanos::max);
            before
        });
        Self { holds, before: before.collect(), chunk: usize::MAX, times: Vec::new() }
    }

    /// The time by which the hold at `index` and all earlier ones had certainly ended; `Nanos::MAX`
    /// if unknown.
    #[inline]
    fn at(&mut self, index: usize) -> Nanos {
        if index / Self::CHUNK != self.chunk {
            self.load_chunk(index / Self::CHUNK);
        }
        self.times[index % Self::CHUNK]
    }

    fn load_chunk(&mut self, chunk: usize) {
        let end = self.holds.len().min((chunk + 1) * Self::CHUNK);
        let mut latest = self.before[chunk];
        self.times.clear();
        self.times.extend(self.holds[chunk * Self::CHUNK..end].iter().map(|hold| {
            latest = latest.max(ended_by(hold));
            latest
        }));
        self.chunk = chunk;
    }
}

/// The longest part of `gap` in which a waiter of `key` awaited one late reply.
fn longest_reply(history: &History, key: u32, gap: &Gap) -> Nanos {
    let replies = &history.encounters.late_replies;
    let first = replies.partition_point(|reply| (reply.key, reply.at) < (key, gap.from));
    let later = replies[first..].iter().take_while(|reply| reply.key == key);
    later.map(|reply| reply.within(gap.from, gap.to)).max().unwrap_or(0)
}

fn shortest_lease(holds: &[Hold]) -> Nanos {
    holds.iter().map(lease).min().unwrap_or_default()
}

/// The length of the lease of `hold`, counted from its request.
fn lease(hold: &Hold) -> Nanos {
    hold.valid_until().saturating_sub(hold.request_sent())
}

/// The time by which `hold` had certainly ended: its release reply or, without one, its end plus
/// one lease length, and at least the end of its lease.
#[inline]
fn ended_by(hold: &Hold) -> Nanos {
    hold.release_return()
        .unwrap_or_else(|| hold.end().saturating_add(lease(hold)).max(hold.valid_until()))
}

/// Whether any of `waits` was in progress at `time`.
fn waiting_at(time: Nanos, waits: &[Wait], ends: &[Nanos]) -> bool {
    let begun = waits.partition_point(|wait| wait.from <= time);
    begun > 0 && ends[begun - 1] > time
}

/// The wait with the longest intersection with `from..to`: its operation, and the start and end of
/// that intersection.
fn longest_wait(
    from: Nanos,
    to: Nanos,
    waits: &[Wait],
    ends: &[Nanos],
) -> Option<(OpId, Nanos, Nanos)> {
    let begun = waits.partition_point(|wait| wait.from < to);
    let overlapping = (0..begun).rev().take_while(|&index| ends[index] > from);
    let parts = overlapping.map(|index| &waits[index]).filter(|wait| wait.to > from);
    parts
        .map(|wait| (wait.op, wait.from.max(from), wait.to.min(to)))
        .max_by_key(|(_, from, to)| to - from)
}
