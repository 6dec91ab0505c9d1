//! Finds stalls: times in which no client held a key, although clients waited for it. Gates get the
//! longest, and reports those that took much longer than a handoff.
//!
//! A stall begins after a release. The time until a dead holder's lease has expired is recovery
//! time instead. A client does not count as waiting while a fault pauses or isolates it, or takes
//! its server away, and a time in which the whole host stood still does not count at all.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

use history::event::{Nanos, OpId, flags};
use history::hold::Hold;
use history::injection::Injection;
use itertools::Itertools as _;
use text::order::Ordered;

use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::obstruction::unobstructed;
use crate::analysis::wait::Wait;
use crate::analysis::window::Window;
use crate::check::account::measured::Measured;
use crate::metrics::impact::Span;
use crate::metrics::latency::{LatencyKind, LatencySet, Tag, nanos};
use crate::metrics::over_time::period::Period;
use crate::metrics::over_time::stalls::{LENGTH_MIN, RESOLUTION, Stall, Stalls, reported_from};
use crate::stats::intervals::union;

/// The most periods that a chart shades.
const PERIODS_MAX: usize = 50;

/// One stall.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct KeyStall {
    pub(crate) key: u32,
    pub(crate) from: Nanos,
    pub(crate) to: Nanos,
    /// The workers that waited.
    pub(crate) waiters: u64,
    /// Whether the key was acquired again.
    pub(crate) ended: bool,
}

/// The stalls of a trial.
#[derive(Debug, Default)]
pub(crate) struct FoundStalls {
    /// Those that a report mentions, sorted by key and then by time.
    reported: Vec<KeyStall>,
    /// The longest of all.
    longest: Span,
}

/// The part of a wait in which its key was free.
struct Waiting {
    worker: u32,
    time: Range<Nanos>,
}

/// A time in which no client held a key, and the waits within it.
struct Gap {
    /// It ends at `Nanos::MAX` if the key was not acquired again.
    time: Range<Nanos>,
    waits: Vec<Waiting>,
}

/// Finds the stalls that reach into `window`. `latencies` has the handoffs of the trial.
pub(crate) fn find(history: &History, window: Window<'_>, latencies: &LatencySet) -> FoundStalls {
    let handoffs = latencies.percentiles(Tag::whole(LatencyKind::HandOver));
    let handoff = handoffs.and_then(|all| all.p50).map(nanos);
    let margin = 2 * history.clocks.widest;
    let least = reported_from(handoff, history.host.cpu_percent).saturating_add(margin);
    let is_measured = |stall: &KeyStall| window.share(stall.from, stall.to) > 0;

    let mut found = FoundStalls::default();
    for (holds, waits) in by_key(history.holds(), history.waits()) {
        let mut gaps = long_gaps(holds, RESOLUTION);
        add_waits(&mut gaps, holds, waits, &history.injections);

        for mut gap in gaps {
            gap.waits.sort_unstable_by_key(|wait| wait.time.start);
            let above = |least| stalls_in(&gap, holds[0].key, history, least).into_iter();
            let lengths =
                above(RESOLUTION).filter(is_measured).map(|it| length(it, history, window));
            found.longest = lengths.fold(found.longest, Span::worst);
            found.reported.extend(above(least).filter(is_measured));
        }
    }
    found
}

/// How long `stall` lasted while the host ran. A key may not be acquired again only because nobody
/// asks for it, so a brief stall is unfinished only if the window ended during it.
fn length(stall: KeyStall, history: &History, window: Window<'_>) -> Span {
    let length = history.host.running_time(stall.from, stall.to);
    Span::of(length, !stall.ended && (length > LENGTH_MIN || !window.holds(stall.to)))
}

/// The times longer than `least` from a release to the next acquisition, in order.
fn long_gaps(holds: &[Hold], least: Nanos) -> Vec<Gap> {
    let next_starts = holds.iter().skip(1).map(|hold| hold.start).chain([Nanos::MAX]);

    let mut gaps = Vec::new();
    let mut free_from = 0;
    for (hold, next_start) in holds.iter().zip(next_starts) {
        // Without a release, a hold lasts until another client has the key.
        let is_released = hold.release_return().is_some() && !hold.has(flags::STILL_HELD);
        free_from = free_from.max(if is_released { hold.occupied_until() } else { next_start });

        if next_start.saturating_sub(free_from) > least {
            gaps.push(Gap { time: free_from..next_start, waits: Vec::new() });
        }
    }
    gaps
}

/// Gives each of `gaps` the parts of the waits for its key that lie within it.
fn add_waits(gaps: &mut [Gap], holds: &[Hold], waits: &[Wait], injections: &[Injection]) {
    let mut add = |op: OpId, time: Range<Nanos>| {
        let first = gaps.partition_point(|gap| gap.time.end <= time.start);
        for gap in gaps[first..].iter_mut().take_while(|gap| gap.time.start < time.end) {
            let within = time.start.max(gap.time.start)..time.end.min(gap.time.end);
            let parts = unobstructed(injections, op, within).into_iter();
            gap.waits.extend(parts.map(|time| Waiting { worker: op.worker(), time }));
        }
    };

    for hold in holds {
        add(hold.op, hold.wait_start()..hold.start);
    }
    // An acquire that failed shows an error, which has its own report.
    for wait in waits.iter().filter(|wait| wait.flags & flags::ACQUIRE_FAILED == 0) {
        add(wait.op, wait.from..wait.to);
    }
}

/// The stalls of `key` in `gap` that are longer than `least`. Its sorted waits belong to the same one
/// unless nobody waits for that long, and for at least [`LENGTH_MIN`].
fn stalls_in(gap: &Gap, key: u32, history: &History, least: Nanos) -> Vec<KeyStall> {
    let mut stalls = Vec::new();
    let mut rest = &gap.waits[..];
    while let Some(first) = rest.first() {
        let mut to = first.time.end;
        let joined = rest.iter().take_while(|wait| {
            let is_joined = wait.time.start <= to.saturating_add(least.max(LENGTH_MIN));
            if is_joined {
                to = to.max(wait.time.end);
            }
            is_joined
        });
        let (waits, later) = rest.split_at(joined.count());
        rest = later;

        let intervals = union(waits.iter().map(|wait| (wait.time.start, wait.time.end)));
        let waited: Nanos = intervals.map(|(from, to)| history.host.running_time(from, to)).sum();
        if waited > least {
            let workers: BTreeSet<u32> = waits.iter().map(|wait| wait.worker).collect();
            let ended = gap.time.end != Nanos::MAX;
            let from = first.time.start;
            stalls.push(KeyStall { key, from, to, waiters: workers.len() as u64, ended });
        }
    }
    stalls
}

impl FoundStalls {
    pub(crate) fn of_key(&self, key: u32) -> &[KeyStall] {
        let from = self.reported.partition_point(|stall| stall.key < key);
        &self.reported[from..self.reported.partition_point(|stall| stall.key <= key)]
    }

    /// The longest periods of `window` in which some key was stalled, in order.
    pub(super) fn periods(&self, window: Window<'_>) -> Vec<Period> {
        let times = union(self.reported.iter().map(|stall| (stall.from, stall.to)).ordered());
        let periods = times.map(|(from, to)| Period::of(window, from, to));
        let longest = periods.k_smallest_by_key(PERIODS_MAX, |it| Reverse(it.length_us()));
        longest.ordered_by_key(|period| period.from_us).collect()
    }

    pub(super) fn summary(&self, trial: &Measured<'_>) -> Stalls {
        let faults = trial.history.injections.iter().filter_map(Injection::effective_at);
        let describe = |stall: &KeyStall| {
            let fault = faults.clone().filter(|at| *at <= stall.from).max();
            Stall {
                trial: trial.facts.trial,
                key: stall.key,
                period: Period::of(trial.window, stall.from, stall.to),
                waiters: stall.waiters,
                ended: stall.ended,
                since_fault_us: fault.map(|at| (stall.from - at) / 1_000),
            }
        };

        let handoffs = trial.metrics.hand_overs;
        Stalls {
            count: self.reported.len() as u64,
            unended: self.reported.iter().filter(|stall| !stall.ended).count() as u64,
            longest: self
                .reported
                .iter()
                .map(describe)
                .max_by_key(|stall| stall.period.length_us()),
            opportunities: handoffs.to_waiter + handoffs.barged,
            longest_wait: Some(self.longest),
        }
    }
}
