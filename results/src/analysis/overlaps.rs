//! Holds of one key at the same time, although one of them wanted the lock alone.

use std::collections::HashSet;

use crate::analysis::across;
use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::tally::{Millis, Named, Tally, ended, epsilon, granted};
use crate::history::event::{Event, Nanos, flags};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, Proof, ViolationKind};

/// Sweeps the definite holds of each key and counts every pair of different operations that overlaps for longer than the
/// clocks of two processors may differ by, at least a microsecond, once.
///
/// For a mutex this decides linearizability: each definite hold is the shortest interval that the grant and the
/// release may have enclosed, and if any choice of instants is good, the shortest is. Shared holds do not exclude each
/// other; permits are not judged here. A caller that looks at its lease holds until its last passed check, and on to any
/// write after that: where the witness applied its write after it had answered a later holder, the two overlap as well.
/// *Exposures* are grants, with a definite hold longer than that, that another operation wanted meanwhile which must not
/// have it at the same time.
///
/// `nobody` is why nobody can tell if no grant was wanted by another.
pub(crate) fn judge(kind: ViolationKind, history: &History, nobody: &str) -> Finding {
    let mut tally = Tally::new(kind);
    let exposures = each(history, &mut |Overlap { earlier, later, at, until, proof }| {
        let within = within_leases(history, earlier, later);
        tally.by(proof).overlap(at, within, || match until {
            _ if proof == Proof::Sequence => tell_of_steps(history, earlier, later),
            Some(to) => tell(earlier, later, to, within),
            None => tell_of_write(earlier, later),
        });
    });
    tally.expose(exposures);
    if is_unresolved(history, exposures) {
        return tally.undecided(history, &history.clocks.unresolved());
    }
    let reason = if tally.is_exposed() { None } else { unsure(history) };
    match reason {
        Some(reason) => tally.undecided(history, reason),
        None => tally.conclude(history, nobody),
    }
}

/// Whether the clock bounds hide the contended holds. Without a resource or a fault, most of them must be `exposures`: the few
/// that a busy machine stretches say little about the rest.
fn is_unresolved(history: &History, exposures: u64) -> bool {
    if history.clocks.widest == 0 {
        return false;
    }
    let contended = history.holds.iter().filter(|hold| hold.contended);
    let wanted = contended
        .filter(|hold| {
            hold.end() - hold.start > epsilon(history) || !hold.has(flags::CHECKING_CALLER)
        })
        .count() as u64;
    let only_clocks = history.clocks.last_steps.is_empty() && history.injections.is_empty();
    exposures < if only_clocks { wanted.div_ceil(2) } else { wanted.min(1) }
}

/// Two holds that exclude each other and overlap.
#[derive(Clone, Copy)]
pub(crate) struct Overlap<'a> {
    pub(crate) earlier: &'a Hold,
    pub(crate) later: &'a Hold,
    pub(crate) at: Nanos,
    /// `None` if only the order of writes shows it.
    until: Option<Nanos>,
    proof: Proof,
}

/// Visits every overlap, and returns the number of exposures.
pub(crate) fn each(history: &History, visit: &mut impl FnMut(Overlap<'_>)) -> u64 {
    let mut exposures = 0;
    let epsilon = epsilon(history);
    for (holds, _) in by_key(&history.holds, &history.waits) {
        if holds.iter().all(|hold| hold.has(flags::SHARED | flags::PERMIT)) {
            continue;
        }
        // Sequence numbers come first, because they assume nothing about drift.
        let mut proved = HashSet::new();
        across::concurrent(history, holds, |hold, others| {
            for other in others
                .iter()
                .filter(|it| exclude(it, hold) && history.clocks.margin(it.op, hold.op) > 0)
            {
                proved.insert((hold.op.min(other.op), hold.op.max(other.op)));
                let (earlier, later) =
                    if other.start <= hold.start { (*other, hold) } else { (hold, *other) };
                visit(Overlap {
                    earlier,
                    later,
                    at: later.start,
                    until: None,
                    proof: Proof::Sequence,
                });
            }
        });
        let visit = &mut |it: Overlap<'_>| {
            let (one, other) = (it.earlier.op, it.later.op);
            if !proved.contains(&(one.min(other), one.max(other))) {
                visit(it);
            }
        };
        let mut active = Vec::new();
        for (place, hold) in holds.iter().enumerate().filter(|(_, hold)| !hold.has(flags::PERMIT)) {
            exposures += u64::from(hold.contended && history.clocks.resolves(hold, epsilon));
            meet(history, hold, &mut active, visit);
            late_writes(history, hold, &holds[place + 1..], visit);
        }
    }
    exposures
}

/// Why grants that others wanted could not overlap all the same, if there are any: whoever looks at his lease is sure of it
/// until he last did so, and these did not after their grant.
fn unsure(history: &History) -> Option<&'static str> {
    let looks = |hold: &Hold| hold.contended && hold.has(flags::CHECKING_CALLER);
    history.holds.iter().any(looks).then_some(
        "holders did not check their lease while working, and this caller's hold is definite only up to its last check",
    )
}

/// Counts the overlaps of `hold` with those of the earlier ones that are `active` still.
#[inline]
fn meet<'a>(
    history: &History,
    hold: &'a Hold,
    active: &mut Vec<&'a Hold>,
    visit: &mut impl FnMut(Overlap<'_>),
) {
    let epsilon = epsilon(history);
    active.retain(|earlier| earlier.end() > hold.start.saturating_add(epsilon));
    for earlier in active.iter().filter(|earlier| exclude(earlier, hold)) {
        if let until @ Some(_) = together_until(history, earlier, hold) {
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
fn together_until(history: &History, earlier: &Hold, later: &Hold) -> Option<Nanos> {
    let to = earlier.end().min(later.end());
    let margin = history.clocks.margin(earlier.op, later.op).saturating_add(epsilon(history));
    let before = |one: &Hold, other: &Hold| one.start.saturating_add(margin) < other.end();
    (to > later.start.saturating_add(epsilon(history))
        && before(earlier, later)
        && before(later, earlier))
    .then_some(to)
}

/// Whether both leases were good when the `later` hold began, if anybody can tell.
#[inline]
pub(crate) fn within_leases(history: &History, earlier: &Hold, later: &Hold) -> Option<bool> {
    more_are_good(
        [earlier, later].into_iter(),
        (later.start, history.clocks.margin(earlier.op, later.op)),
        1,
    )
}

/// Whether the leases of more than `limit` of `holds` were good `at` that time. Nobody can tell where it depends on one
/// without an end that its caller knows: a session lasts until its server says otherwise, a renewed lease until nobody
/// renews it. Nor can anybody tell of a lease that ended within `margin` of that time.
#[inline]
pub(crate) fn more_are_good<'a>(
    holds: impl Iterator<Item = &'a Hold>,
    (at, margin): (Nanos, Nanos),
    limit: usize,
) -> Option<bool> {
    let (mut good, mut perhaps) = (0, 0);
    for hold in holds.filter(|hold| hold.valid_until().saturating_add(margin) > at) {
        perhaps += 1;
        good += usize::from(
            hold.valid_until() != Nanos::MAX && hold.valid_until() > at.saturating_add(margin),
        );
    }
    if good > limit {
        Some(true)
    } else if perhaps > limit {
        None
    } else {
        Some(false)
    }
}

/// Whether the two must not be at the same time.
pub(crate) const fn exclude(one: &Hold, other: &Hold) -> bool {
    let both = one.flags & other.flags;
    let either = one.flags | other.flags;
    one.op.0 != other.op.0 && both & flags::SHARED == 0 && either & flags::PERMIT == 0
}

/// Counts, for a caller that checked, the `later` holders whom the witness had answered before this one wrote.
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
    // Whoever came closer than the clocks agree may have been there first, and gone.
    let certainly = |later: &Hold| {
        hold.start
            .saturating_add(epsilon(history))
            .saturating_add(history.clocks.margin(hold.op, later.op))
    };
    let later = later.iter().take_while(|later| later.start < last);
    for later in later.filter(|later| later.start > certainly(later)) {
        let acted_after = later.entered != 0 && later.entered < hold.wrote;
        let swept = together_until(history, hold, later).is_some();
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

fn tell_of_steps(history: &History, earlier: &Hold, later: &Hold) -> (String, Vec<Event>) {
    let [one, other] = [earlier, later].map(|hold| {
        let (first, last) = history.clocks.steps(hold).unwrap_or_default();
        format!("{}{} in steps {first} to {last}", Named(hold.op), business(hold))
    });
    (
        format!("two hosts held key {} together: {one}, and {other}", later.key),
        vec![granted(earlier), granted(later), ended(earlier), ended(later)],
    )
}

fn tell_of_write(earlier: &Hold, later: &Hold) -> (String, Vec<Event>) {
    let what = format!(
        "{} wrote under key {} after {} had entered, having acquired it {} after the former's last successful check",
        Named(earlier.op),
        later.key,
        Named(later.op),
        Millis(later.start.saturating_sub(earlier.end()))
    );
    (what, vec![granted(earlier), granted(later), ended(earlier), ended(later)])
}

fn tell(earlier: &Hold, later: &Hold, to: u64, within: Option<bool>) -> (String, Vec<Event>) {
    let lease = if within.is_none() {
        "lease validity is unknown".to_owned()
    } else if later.start >= earlier.valid_until() {
        let late = Millis(later.start - earlier.valid_until());
        format!("the first lease had expired {late} before the second acquisition")
    } else if later.start >= later.valid_until() {
        "the second lease had expired before acquire returned".to_owned()
    } else {
        "both leases were valid".to_owned()
    };
    let what = format!(
        "{}{} and {}{} held key {} together for {}; {lease}",
        Named(earlier.op),
        business(earlier),
        Named(later.op),
        business(later),
        later.key,
        Millis(to - later.start)
    );
    (what, vec![granted(earlier), granted(later), ended(earlier), ended(later)])
}

/// What kind of client it was, unless an ordinary one.
const fn business(hold: &Hold) -> &'static str {
    if hold.has(flags::CONTENDER) {
        " (a contender)"
    } else if hold.has(flags::SHARED | flags::READER) {
        " (a reader)"
    } else {
        ""
    }
}
