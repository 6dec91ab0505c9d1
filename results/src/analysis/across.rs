//! Proves overlaps and contention between holds on different hosts.
//!
//! Two kinds of proof are used: the sequence numbers that the resource store gives to each access
//! to the protected resource, and timestamps that differ by more than the clock error bounds.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::analysis::arrays::Arrays;
use crate::analysis::by_key::{by_key, each_key};
use crate::analysis::checker::History;
use crate::analysis::clocks::Clocks;
use crate::analysis::contention;
use crate::analysis::tally::epsilon;
use crate::analysis::wait::{Wait, of_key};
use crate::history::event::{Nanos, OpId, flags};
use crate::history::hold::Hold;
use crate::hosts::UNBOUNDED;
use crate::paging::array::Paged;
use crate::paging::cursor::Cursor;
use crate::text::message::text;

/// Visits the holds of a key in the order of their first access, each with the other holds that
/// were certainly active at the sequence number of that access.
fn in_sequence<'a>(holds: &'a [Hold], mut visit: impl FnMut(&'a Hold, &[(u32, &'a Hold)])) {
    let ranges: Paged<_> = holds.iter().filter_map(|it| Some((it.sequence_range()?, it))).collect();
    let mut inside = Vec::new();
    for &((first, last), hold) in &*ranges.sorted_by_key(|(sequence_range, _)| *sequence_range) {
        inside.retain(|(until, _)| *until > first);
        visit(hold, &inside);
        inside.push((last, hold));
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
        in_sequence(holds, |hold, inside| {
            let others = inside.iter().map(|it| it.1).filter(|it| may_overlap(history, hold, it));
            visit(hold, &others.collect_vec());
        });
    }
}

/// Returns the reason why the clocks of a distributed trial are unreliable, if they are. In that
/// case, no check of the trial may pass with the verdict `valid`.
pub(crate) fn unreliable_clocks_reason(history: &History) -> Option<String> {
    if let Some(host) = history.clocks.errors.iter().position(|error| *error == UNBOUNDED) {
        let name = &history.host.remote[host].name;
        return Some(text!("clock-probes-unusable", name));
    }
    let mut agree = true;
    if history.clocks.widest > 0 {
        for (holds, _) in by_key(history.holds(), history.waits()) {
            in_sequence(holds, |hold, inside| {
                agree &= inside.iter().all(|it| may_overlap(history, hold, it.1));
            });
        }
    }
    (!agree).then(|| text!("clock-bounds-contradicted"))
}

/// Clears the `contended` mark of each hold unless its contention is proved, either by operations
/// on the same host or by times that differ by more than the clock error bounds.
pub(crate) fn confirm_contention(history: &mut History) {
    if history.clocks.widest == 0 || !history.is_contended() {
        return;
    }
    let clocks = &history.clocks;
    let Some(Arrays { holds, waits, .. }) = &mut history.encounters.arrays else { return };
    each_key(holds, |holds| {
        let waits = of_key(waits, holds[0].key);
        let local = contended_on_own_host(clocks, holds, waits);
        let any = Competitors::new(clocks, holds, waits, 0);
        let exclusive = (holds.iter().any(|hold| hold.has(flags::SHARED)))
            .then(|| Competitors::new(clocks, holds, waits, flags::SHARED));
        let mut cursors = [Cursor::default(), Cursor::default()];
        for (hold, _) in holds.iter_mut().zip(&*local).filter(|(_, local)| !**local) {
            let competitors =
                exclusive.as_ref().filter(|_| hold.has(flags::SHARED)).unwrap_or(&any);
            let cursor = &mut cursors[usize::from(hold.has(flags::SHARED))];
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
    let mut by_host = BTreeMap::new();
    for own in grouped.chunk_by_mut(|one, next| clocks.host(one.op) == clocks.host(next.op)) {
        let host = clocks.host(own[0].op);
        let waits = &waits[waits.partition_point(|it| clocks.host(it.op) < host)..];
        contention::mark(own, &waits[..waits.partition_point(|it| clocks.host(it.op) == host)]);
        by_host.insert(host, own.iter());
    }
    let marked = holds.iter().filter_map(|it| by_host.get_mut(&clocks.host(it.op))?.next());
    marked.map(|hold| hold.contended).collect()
}

/// An index for finding out whether another operation wanted or held a key during a hold.
///
/// There is one entry per operation on the key, sorted by its first field: the latest time at which
/// the operation can have called acquire. The second field has the two latest end times, with their
/// operations, among this entry and all earlier ones. An end time is the time until which an
/// operation certainly wanted or held the key. Two are kept because one may belong to the hold
/// being tested.
struct Competitors(Paged<(Nanos, [(Nanos, OpId); 2])>);

impl Competitors {
    fn new(clocks: &Clocks, holds: &[Hold], waits: &[Wait], except: u16) -> Self {
        let holds = holds.iter().map(|it| (it.flags, it.op, it.wait_start(), it.last_seen()));
        let all = holds.chain(waits.iter().map(|it| (it.flags, it.op, it.from, it.to)));
        let certain = all.filter(|it| it.0 & except == 0).map(|(_, op, from, to)| {
            let error = clocks.error(op) + contention::ROUNDING_MARGIN;
            (from.saturating_add(error), (to.saturating_sub(error), op))
        });
        let mut ends = [(0, OpId(0)); 2];
        let certain = certain.collect::<Paged<_>>().sorted_by_key(|it| *it);
        let running = certain.iter().map(|&(from, end)| {
            ends = [ends[0].max(end), ends[0].min(end).max(ends[1])];
            (from, ends)
        });
        Self(running.collect())
    }

    /// Whether another operation certainly wanted or held the key during `hold`, whose clock is off
    /// by up to `error`.
    fn contend_with(&self, hold: &Hold, error: Nanos, cursor: &mut Cursor) -> bool {
        let begun = cursor
            .partition_point(&self.0, |(from, _)| from.saturating_add(error) < hold.last_seen());
        let mut ends = self.0[..begun].last().into_iter().flat_map(|(_, ends)| ends);
        ends.any(|(end, op)| *op != hold.op && end.saturating_sub(error) > hold.request_sent())
    }
}
