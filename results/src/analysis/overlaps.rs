//! Finds overlapping holds of one key, at least one of which is exclusive.
//!
//! Only *definite holds* are compared: the intervals in which a client certainly acted as the
//! holder.

use std::collections::HashSet;

use history::event::{Event, Nanos, OpId, flags};
use history::hold::Hold;
use history::verdict::{Finding, Proof, ViolationKind};
use text::message::{Message, message};

use crate::analysis::across;
use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::tally::{Millis, Tally, ended, epsilon, granted, named};

/// Sweeps the definite holds of each key and counts each overlapping pair of operations once. An
/// overlap must be longer than both a microsecond and the clock skew between cores.
///
/// For a mutex this decides linearizability. A definite hold is the shortest possible interval
/// between acquisition and release, so if any choice of linearization points is valid, this one is.
/// Shared holds do not exclude each other, and semaphore permits are checked elsewhere.
///
/// A client that checks its lease holds until its last successful check, extended to any later
/// write: if the resource store applied that write after serving a later holder, the two overlap as
/// well.
///
/// A definite hold counts as an opportunity for a violation if it is longer than the clock
/// tolerance and a conflicting operation competed for its key. Without an opportunity the finding
/// is `unknown`, and `uncontended_reason` is reported.
pub(crate) fn check(
    kind: ViolationKind,
    history: &History,
    uncontended_reason: &Message,
) -> Finding {
    let mut tally = Tally::new(kind);
    let exposures = each(history, &mut |Overlap { earlier, later, at, until, proof }| {
        let within = within_leases(history, earlier, later);
        tally.by(proof).overlap(at, within, || match until {
            _ if proof == Proof::Sequence => describe_by_sequence(earlier, later),
            Some(to) => describe(earlier, later, to, within),
            None => describe_late_write(earlier, later),
        });
    });
    tally.add_opportunities(exposures);

    if is_unresolved(history, exposures) {
        return tally.undecided(history, &history.clocks.unresolved());
    }
    let reason = if tally.has_opportunities() { None } else { unchecked_lease_reason(history) };
    match reason {
        Some(reason) => tally.undecided(history, &reason),
        None => tally.conclude(history, uncontended_reason),
    }
}

/// Whether the clock errors between hosts are too large to check the contended holds. `exposures`
/// is the number of those holds for which an overlap could be proved.
///
/// If the trial has neither resource accesses nor faults, that must be at least half of them,
/// because the few that a busy machine lengthens say little about the rest. Otherwise one is
/// enough.
fn is_unresolved(history: &History, exposures: u64) -> bool {
    if history.clocks.widest == 0 {
        return false;
    }
    let contended = history.holds().iter().filter(|hold| hold.contended);
    let wanted = contended
        .filter(|hold| {
            hold.end() - hold.start > epsilon(history) || !hold.has(flags::CHECKING_CALLER)
        })
        .count() as u64;

    let only_clocks = !history.clocks.sequenced && history.injections.is_empty();
    let needed = if only_clocks { wanted.div_ceil(2) } else { wanted.min(1) };
    exposures < needed
}

/// Two holds that exclude each other and overlap.
#[derive(Clone, Copy)]
pub(crate) struct Overlap<'a> {
    pub(crate) earlier: &'a Hold,
    pub(crate) later: &'a Hold,
    pub(crate) at: Nanos,
    /// The end of the overlap; `None` if only the order of resource accesses shows it.
    until: Option<Nanos>,
    proof: Proof,
}

/// Visits every overlap, and returns the number of opportunities for one: contended holds for which
/// an overlap could be proved.
pub(crate) fn each(history: &History, visit: &mut impl FnMut(Overlap<'_>)) -> u64 {
    let mut exposures = 0;
    let epsilon = epsilon(history);
    for (holds, _) in by_key(history.holds(), history.waits()) {
        if holds.iter().all(|hold| hold.has(flags::SHARED | flags::PERMIT)) {
            continue;
        }

        // Look for overlaps by the resource store's sequence numbers first, because they assume
        // nothing about clock drift.
        let proved = visit_by_sequence(history, holds, visit);
        let visit_unproved = &mut |overlap: Overlap<'_>| {
            if !proved.contains(&unordered_pair(overlap.earlier, overlap.later)) {
                visit(overlap);
            }
        };

        let mut active = Vec::new();
        for (index, hold) in holds.iter().enumerate().filter(|(_, hold)| !hold.has(flags::PERMIT)) {
            if hold.contended && history.clocks.resolves(hold, epsilon) {
                exposures += 1;
            }
            visit_active(history, hold, &mut active, visit_unproved);
            late_writes(history, hold, &holds[index + 1..], visit_unproved);
        }
    }
    exposures
}

/// Visits the overlaps between `holds` of different hosts that sequence numbers prove, and returns
/// their pairs of operations.
fn visit_by_sequence(
    history: &History,
    holds: &[Hold],
    visit: &mut impl FnMut(Overlap<'_>),
) -> HashSet<(OpId, OpId)> {
    let mut proved = HashSet::new();
    across::concurrent(history, holds, |hold, others| {
        for &other in others {
            if !exclude(other, hold) || history.clocks.margin(other.op, hold.op) == 0 {
                continue;
            }

            proved.insert(unordered_pair(hold, other));
            let (earlier, later) =
                if other.start <= hold.start { (other, hold) } else { (hold, other) };
            visit(Overlap { earlier, later, at: later.start, until: None, proof: Proof::Sequence });
        }
    });
    proved
}

/// The operations of two holds, in the same order whichever is given first.
fn unordered_pair(one: &Hold, other: &Hold) -> (OpId, OpId) {
    (one.op.min(other.op), one.op.max(other.op))
}

/// Explains why no hold could be checked despite contention. If a client checks its lease, its hold
/// is definite only until the last check, and these clients made no check after acquiring.
fn unchecked_lease_reason(history: &History) -> Option<Message> {
    let checks_lease = |hold: &Hold| hold.contended && hold.has(flags::CHECKING_CALLER);
    history.holds().iter().any(checks_lease).then(|| message!("unknown-lease-unchecked"))
}

/// Visits the overlaps of `hold` with the earlier holds that are still `active`, and updates
/// `active`.
#[inline]
fn visit_active<'a>(
    history: &History,
    hold: &'a Hold,
    active: &mut Vec<&'a Hold>,
    visit: &mut impl FnMut(Overlap<'_>),
) {
    let epsilon = epsilon(history);
    active.retain(|earlier| earlier.end() > hold.start.saturating_add(epsilon));

    for earlier in active.iter().filter(|earlier| exclude(earlier, hold)) {
        if let until @ Some(_) = overlap_end(history, earlier, hold) {
            visit(Overlap {
                earlier,
                later: hold,
                at: hold.start,
                until,
                proof: history.clocks.proof(earlier.op, hold.op),
            });
        }
    }

    if hold.end() - hold.start > epsilon {
        active.push(hold);
    }
}

/// The end of the overlap of two definite holds, if each certainly began before the other ended.
#[inline]
fn overlap_end(history: &History, earlier: &Hold, later: &Hold) -> Option<Nanos> {
    let to = earlier.end().min(later.end());
    let margin = history.clocks.margin(earlier.op, later.op).saturating_add(epsilon(history));
    let before = |one: &Hold, other: &Hold| one.start.saturating_add(margin) < other.end();

    let is_long_enough = to > later.start.saturating_add(epsilon(history));
    (is_long_enough && before(earlier, later) && before(later, earlier)).then_some(to)
}

/// Whether both leases were valid when the `later` hold began; `None` if unknown.
#[inline]
pub(crate) fn within_leases(history: &History, earlier: &Hold, later: &Hold) -> Option<bool> {
    valid_leases_exceed(
        [earlier, later].into_iter(),
        later.start,
        history.clocks.margin(earlier.op, later.op),
        1,
    )
}

/// Whether more than `limit` of `holds` had a valid lease at time `at`.
///
/// Returns `None` if the answer depends on a lease that ended within `margin` of that time, or on
/// one whose end the client does not know. A session lasts until the server expires it, and a
/// renewed lease until its renewals stop.
#[inline]
pub(crate) fn valid_leases_exceed<'a>(
    holds: impl Iterator<Item = &'a Hold>,
    at: Nanos,
    margin: Nanos,
    limit: usize,
) -> Option<bool> {
    let mut valid = 0;
    let mut possibly_valid = 0;
    for hold in holds.filter(|hold| hold.valid_until().saturating_add(margin) > at) {
        possibly_valid += 1;
        if hold.valid_until() != Nanos::MAX && hold.valid_until() > at.saturating_add(margin) {
            valid += 1;
        }
    }

    if valid > limit {
        Some(true)
    } else if possibly_valid > limit {
        None
    } else {
        Some(false)
    }
}

/// Whether the two holds must not overlap.
pub(crate) const fn exclude(one: &Hold, other: &Hold) -> bool {
    let both = one.flags & other.flags;
    let either = one.flags | other.flags;
    one.op.0 != other.op.0 && both & flags::SHARED == 0 && either & flags::PERMIT == 0
}

/// For a client that checks its lease, visits the `later` holders that accessed the resource before
/// this client's write was applied.
#[inline]
fn late_writes(
    history: &History,
    hold: &Hold,
    later: &[Hold],
    visit: &mut impl FnMut(Overlap<'_>),
) {
    if hold.wrote == 0 || !hold.has(flags::CHECKING_CALLER) {
        return;
    }

    let last = hold.last_seen();
    // A hold that starts within the clock margin may in fact have come and gone before this one.
    let certainly_after = |later: &Hold| {
        hold.start
            .saturating_add(epsilon(history))
            .saturating_add(history.clocks.margin(hold.op, later.op))
    };

    let later = later.iter().take_while(|later| later.start < last);
    for later in later.filter(|later| later.start > certainly_after(later)) {
        let acted_after = later.entered != 0 && later.entered < hold.wrote;
        // `visit_active` reports the overlaps that the times show.
        let swept = overlap_end(history, hold, later).is_some();
        if acted_after && !swept && exclude(hold, later) {
            visit(Overlap {
                earlier: hold,
                later,
                at: last,
                until: None,
                proof: history.clocks.proof(hold.op, later.op),
            });
        }
    }
}

fn describe_by_sequence(earlier: &Hold, later: &Hold) -> (Message, Vec<Event>) {
    let [one, other] = [earlier, later].map(|hold| {
        let (first, last) = hold.sequence_range().unwrap_or_default();
        message!("overlap-steps", what = with_role(hold), count_first = first, count_last = last)
    });
    (
        message!("overlap-across-hosts", count_key = later.key, what = one, what2 = other),
        vec![granted(earlier), granted(later), ended(earlier), ended(later)],
    )
}

fn describe_late_write(earlier: &Hold, later: &Hold) -> (Message, Vec<Event>) {
    let what = message!(
        "overlap-late-write",
        what = named(earlier.op),
        count_key = later.key,
        what2 = named(later.op),
        time = Millis(later.start.saturating_sub(earlier.end()))
    );
    (what, vec![granted(earlier), granted(later), ended(earlier), ended(later)])
}

fn describe(earlier: &Hold, later: &Hold, to: u64, within: Option<bool>) -> (Message, Vec<Event>) {
    let lease = if within.is_none() {
        message!("overlap-expiry-unrecorded")
    } else if later.start >= earlier.valid_until() {
        let late = Millis(later.start - earlier.valid_until());
        message!("overlap-first-lease-expired", time = late)
    } else if later.start >= later.valid_until() {
        message!("overlap-second-lease-expired")
    } else {
        message!("overlap-leases-valid")
    };

    let what = message!(
        "overlap-held-together",
        what = with_role(earlier),
        what2 = with_role(later),
        count_key = later.key,
        time = Millis(to - later.start),
        why = lease
    );
    (what, vec![granted(earlier), granted(later), ended(earlier), ended(later)])
}

/// Names the operation of `hold`, and the role of its client unless that is an ordinary one.
fn with_role(hold: &Hold) -> Message {
    let what = named(hold.op);
    if hold.has(flags::CONTENDER) {
        message!("operation-contender", what)
    } else if hold.has(flags::SHARED | flags::READER) {
        message!("operation-reader", what)
    } else {
        what
    }
}
