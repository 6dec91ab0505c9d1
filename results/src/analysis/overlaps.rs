//! Holds of one key at the same time, although one of them wanted the lock alone.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::History;
use crate::analysis::tally::{Millis, Named, Tally, ended, epsilon, granted};
use crate::history::event::{Event, Nanos, flags};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};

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
    let exposures = each(history, &mut |Overlap { earlier, later, at, until }| {
        tally.overlap(at, within_leases(earlier, later), || {
            until.map_or_else(|| tell_of_write(earlier, later), |to| tell(earlier, later, to))
        });
    });
    tally.expose(exposures);
    let reason = if tally.is_exposed() { None } else { unsure(history) };
    match reason {
        Some(reason) => tally.undecided(history, reason),
        None => tally.conclude(history, nobody),
    }
}

/// Two holds that exclude each other and overlap.
#[derive(Clone, Copy)]
pub(crate) struct Overlap<'a> {
    pub(crate) earlier: &'a Hold,
    pub(crate) later: &'a Hold,
    pub(crate) at: Nanos,
    /// `None` if only the order of writes shows it.
    until: Option<Nanos>,
}

/// Visits every overlap, and returns the number of exposures.
pub(crate) fn each(history: &History, visit: &mut impl FnMut(Overlap<'_>)) -> u64 {
    let mut exposures = 0;
    let epsilon = epsilon(history);
    for (holds, _) in by_key(&history.holds, &history.waits) {
        if holds.iter().all(|hold| hold.has(flags::SHARED | flags::PERMIT)) {
            continue;
        }
        let mut active = Vec::new();
        for (place, hold) in holds.iter().enumerate().filter(|(_, hold)| !hold.has(flags::PERMIT)) {
            exposures += u64::from(hold.contended && hold.end() - hold.start > epsilon);
            meet(hold, &mut active, epsilon, visit);
            late_writes(hold, &holds[place + 1..], epsilon, visit);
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
    hold: &'a Hold,
    active: &mut Vec<&'a Hold>,
    epsilon: Nanos,
    visit: &mut impl FnMut(Overlap<'_>),
) {
    active.retain(|earlier| earlier.end() > hold.start.saturating_add(epsilon));
    for earlier in active.iter() {
        let to = earlier.end().min(hold.end());
        if exclude(earlier, hold) && to > hold.start.saturating_add(epsilon) {
            visit(Overlap { earlier, later: hold, at: hold.start, until: Some(to) });
        }
    }
    if hold.end() - hold.start > epsilon {
        active.push(hold);
    }
}

/// Whether both leases were good when the `later` hold began, if anybody can tell.
#[inline]
pub(crate) fn within_leases(earlier: &Hold, later: &Hold) -> Option<bool> {
    more_are_good([earlier, later].into_iter(), later.start, 1)
}

/// Whether the leases of more than `limit` of `holds` were good `at` that time. Nobody can tell where it depends on one
/// without an end that its caller knows: a session lasts until its server says otherwise, a renewed lease until nobody
/// renews it.
#[inline]
pub(crate) fn more_are_good<'a>(
    holds: impl Iterator<Item = &'a Hold>,
    at: Nanos,
    limit: usize,
) -> Option<bool> {
    let (mut good, mut perhaps) = (0, 0);
    for hold in holds.filter(|hold| hold.valid_until() > at) {
        perhaps += 1;
        good += usize::from(hold.valid_until() != Nanos::MAX);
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
fn late_writes(hold: &Hold, later: &[Hold], epsilon: Nanos, visit: &mut impl FnMut(Overlap<'_>)) {
    if hold.wrote == 0 || !hold.has(flags::CHECKING_CALLER) {
        return;
    }
    let last = hold.last_seen();
    // Whoever came closer than the clocks agree may have been there first, and gone.
    let certainly = hold.start.saturating_add(epsilon);
    let later = later.iter().take_while(|later| later.start < last);
    for later in later.filter(|later| later.start > certainly) {
        let acted_after = later.entered != 0 && later.entered < hold.wrote;
        let swept = hold.end().min(later.end()) > later.start.saturating_add(epsilon);
        if acted_after && !swept && exclude(hold, later) {
            visit(Overlap { earlier: hold, later, at: last, until: None });
        }
    }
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

fn tell(earlier: &Hold, later: &Hold, to: u64) -> (String, Vec<Event>) {
    let lease = if later.start >= earlier.valid_until() {
        let late = Millis(later.start - earlier.valid_until());
        format!("the first lease had expired {late} before the second acquisition")
    } else if later.start >= later.valid_until() {
        "the second lease had expired before acquire returned".to_owned()
    } else if within_leases(earlier, later).is_none() {
        "lease validity is unknown".to_owned()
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

/// What it did there, where some only read.
const fn business(hold: &Hold) -> &'static str {
    if hold.has(flags::SHARED | flags::READER) { " (a reader)" } else { "" }
}
