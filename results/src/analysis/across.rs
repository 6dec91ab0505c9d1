//! Proves overlaps and contention between holds on different hosts.
//!
//! Two kinds of proof are used: the sequence numbers that the resource store gives to each access
//! to the protected resource, and timestamps that differ by more than the clock error bounds.

use std::collections::BTreeMap;

use history::event::{Nanos, OpId, flags};
use history::hold::Hold;
use history::hosts::UNBOUNDED;
use history::paging::array::Paged;
use history::paging::cursor::Cursor;
use itertools::Itertools;
use text::message::{Message, message};

use crate::analysis::arrays::Arrays;
use crate::analysis::by_key::{by_key, each_key};
use crate::analysis::checker::History;
use crate::analysis::clocks::Clocks;
use crate::analysis::contention;
use crate::analysis::tally::epsilon;
use crate::analysis::wait::{Wait, of_key};

/// A hold, and the first and last sequence number at which it certainly held its lock.
#[derive(Clone, Copy)]
struct Sequenced<'a> {
    first: u32,
    last: u32,
    hold: &'a Hold,
}

/// Visits the holds of a key in the order of their first access, each with the other holds that
/// were certainly active at the sequence number of that access.
fn in_sequence<'a>(holds: &'a [Hold], mut visit: impl FnMut(&'a Hold, &[Sequenced<'a>])) {
    let sequenced = holds.iter().filter_map(|hold| {
        let (first, last) = hold.sequence_range()?;
        Some(Sequenced { first, last, hold })
    });
    let sequenced = sequenced.collect::<Paged<_>>().sorted_by_key(|it| (it.first, it.last));

    let mut active: Vec<Sequenced<'a>> = Vec::new();
    for &next in &*sequenced {
        active.retain(|earlier| earlier.last > next.first);
        visit(next.hold, &active);
        active.push(next);
    }
}

/// Whether the timestamps allow the two holds to overlap. This guards against a resource store that
/// lost its counter and repeats sequence numbers.
fn may_overlap(history: &History, one: &Hold, other: &Hold) -> bool {
    let margin = history.clocks.margin(one.op, other.op).saturating_add(epsilon(history));
    let reaches = |one: &Hold, other: &Hold| {
        one.release_call().is_none_or(|at| other.start <= at.saturating_add(margin))
    };
    reaches(one, other) && reaches(other, one)
}

/// Calls `visit` with each hold of a key and the other holds that, by sequence numbers, were active
/// at its first resource access. Does nothing unless the trial has several hosts.
pub(crate) fn concurrent<'a>(
    history: &History,
    holds: &'a [Hold],
    mut visit: impl FnMut(&'a Hold, &[&'a Hold]),
) {
    if history.clocks.widest > 0 {
        in_sequence(holds, |hold, active| {
            let others = active
                .iter()
                .map(|other| other.hold)
                .filter(|other| may_overlap(history, hold, other));
            visit(hold, &others.collect_vec());
        });
    }
}

/// Returns the reason why the clocks of a distributed trial are unreliable, if they are. In that
/// case, no check of the trial may pass with the verdict `valid`.
pub(crate) fn unreliable_clocks_reason(history: &History) -> Option<Message> {
    if let Some(host) = history.clocks.errors.iter().position(|error| *error == UNBOUNDED) {
        let name = &history.host.remote[host].name;
        return Some(message!("clock-probes-unusable", name));
    }

    // Holds that overlap by their sequence numbers must be able to overlap by their times.
    let mut agree = true;
    if history.clocks.widest > 0 {
        for (holds, _) in by_key(history.holds(), history.waits()) {
            in_sequence(holds, |hold, active| {
                agree &= active.iter().all(|other| may_overlap(history, hold, other.hold));
            });
        }
    }
    (!agree).then(|| message!("clock-bounds-contradicted"))
}

/// Clears the `contended` mark of each hold unless its contention is proved, either by operations
/// on the same host or by times that differ by more than the clock error bounds.
pub(crate) fn confirm_contention(history: &mut History) {
    if history.clocks.widest == 0 || !history.is_contended() {
        return;
    }

    let clocks = &history.clocks;
    let Arrays { holds, waits, .. } = &mut history.arrays;
    each_key(holds, |holds| {
        let waits = of_key(waits, holds[0].key);
        let contended_locally = contended_on_own_host(clocks, holds, waits);

        // A shared hold competes only with operations that are not shared.
        let any = Competitors::new(clocks, holds, waits, 0);
        let has_shared = holds.iter().any(|hold| hold.has(flags::SHARED));
        let exclusive = has_shared.then(|| Competitors::new(clocks, holds, waits, flags::SHARED));
        let mut any_cursor = Cursor::default();
        let mut exclusive_cursor = Cursor::default();

        for (hold, &is_proved) in holds.iter_mut().zip(&*contended_locally) {
            if is_proved {
                continue;
            }
            let (competitors, cursor) = match &exclusive {
                Some(exclusive) if hold.has(flags::SHARED) => (exclusive, &mut exclusive_cursor),
                _ => (&any, &mut any_cursor),
            };
            hold.contended &= competitors.contend_with(hold, clocks.error(hold.op), cursor);
        }
    });

    history.clocks.hides_contention = !history.is_contended();
}

/// For each of the `holds` of a key, whether an operation on the same host competed with it.
fn contended_on_own_host(clocks: &Clocks, holds: &[Hold], waits: &[Wait]) -> Paged<bool> {
    let mut grouped =
        holds.iter().copied().collect::<Paged<_>>().sorted_by_key(|it| clocks.host(it.op));
    let waits = waits.iter().copied().collect::<Paged<_>>().sorted_by_key(|it| clocks.host(it.op));

    // Mark a copy of each host's holds as if the other hosts did not exist.
    let mut by_host = BTreeMap::new();
    for host_holds in grouped.chunk_by_mut(|one, next| clocks.host(one.op) == clocks.host(next.op))
    {
        let host = clocks.host(host_holds[0].op);
        let waits = &waits[waits.partition_point(|it| clocks.host(it.op) < host)..];
        let waits = &waits[..waits.partition_point(|it| clocks.host(it.op) == host)];
        contention::mark(host_holds, waits);
        by_host.insert(host, host_holds.iter());
    }

    // The sort is stable, so each host's copies are in the same order as its `holds`.
    let marked = holds.iter().filter_map(|it| by_host.get_mut(&clocks.host(it.op))?.next());
    marked.map(|hold| hold.contended).collect()
}

/// An index for finding out whether another operation wanted or held a key during a hold. It has
/// one entry per operation on the key, sorted by `called_by`.
struct Competitors(Paged<Competitor>);

#[derive(Clone, Copy)]
struct Competitor {
    /// The latest time at which the operation can have called acquire.
    called_by: Nanos,
    /// The two latest end times, with their operations, among this entry and all earlier ones. An
    /// end time is the time until which an operation certainly wanted or held the key. Two are kept
    /// because one may belong to the hold being tested.
    latest_ends: [(Nanos, OpId); 2],
}

impl Competitors {
    /// Indexes the operations that have none of the flags in `except`.
    fn new(clocks: &Clocks, holds: &[Hold], waits: &[Wait], except: u16) -> Self {
        let holds = holds.iter().filter(|hold| !hold.has(except));
        let waits = waits.iter().filter(|wait| wait.flags & except == 0);
        let intervals = holds
            .map(|hold| (hold.op, hold.wait_start(), hold.last_seen()))
            .chain(waits.map(|wait| (wait.op, wait.from, wait.to)));

        // Shrink each interval by its possible error, to the part that is certain.
        let certain = intervals.map(|(op, from, to)| {
            let error = clocks.error(op) + contention::ROUNDING_MARGIN;
            (from.saturating_add(error), (to.saturating_sub(error), op))
        });
        let certain = certain.collect::<Paged<_>>().sorted_by_key(|interval| *interval);

        let mut latest_ends = [(0, OpId(0)); 2];
        let entries = certain.iter().map(|&(called_by, end)| {
            let [latest, second] = latest_ends;
            latest_ends = [latest.max(end), latest.min(end).max(second)];
            Competitor { called_by, latest_ends }
        });
        Self(entries.collect())
    }

    /// Whether another operation certainly wanted or held the key during `hold`, whose clock is off
    /// by up to `error`.
    fn contend_with(&self, hold: &Hold, error: Nanos, cursor: &mut Cursor) -> bool {
        let begun = cursor.partition_point(&self.0, |competitor| {
            competitor.called_by.saturating_add(error) < hold.last_seen()
        });
        let Some(last) = self.0[..begun].last() else { return false };

        last.latest_ends
            .iter()
            .any(|(end, op)| *op != hold.op && end.saturating_sub(error) > hold.request_sent())
    }
}
