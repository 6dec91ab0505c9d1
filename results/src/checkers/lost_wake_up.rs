//! A18: free, wanted, and nobody woken.

use crate::analysis::by_key::by_key;
use crate::analysis::checker::{Checker, History};
use crate::analysis::hindrance::longest_free_of_them;
use crate::analysis::tally::{Millis, Named, Tally, called, granted, released};
use crate::analysis::wait::{Wait, latest_ends};
use crate::history::event::{Event, Nanos, OpId};
use crate::history::hold::Hold;
use crate::history::verdict::{Finding, ViolationKind};

/// Looks for gaps in which a lock was certainly free while somebody waited for it, longer than the bound.
///
/// A lock is certainly free from when every earlier grant was given back (its release was answered; or, without an
/// answer, its lease and one more of the same length had run out), until a request was sent that a later grant
/// answers. An acquire that ended without an answer may have left a grant behind that nobody believes in: a gap is judged
/// until the first of them was called, if it ended after the grant before the gap. Nor is a gap judged while a fault kept
/// one of those who waited from taking the lock, or while the whole host stood still. *Exposures* are gaps, as far as they
/// are judged, that began with somebody waiting; and those that ended with a grant sooner than any lease ends: there,
/// nobody who died without an answer can have had the lock, because he could only have lost it with its lease.
pub(crate) struct LostWakeUp {
    /// How long a waiter of a free lock may sleep, in nanoseconds.
    pub(crate) bound_ns: Nanos,
}

/// A time in which a lock was certainly free, and who waited longest meanwhile.
struct Gap {
    /// Place of the last hold before it.
    after: usize,
    waiter: OpId,
    from: Nanos,
    to: Nanos,
    /// Whether it counts as an exposure.
    exposed: bool,
}

impl Checker for LostWakeUp {
    fn kind(&self) -> ViolationKind {
        ViolationKind::LostWakeUp
    }

    fn check(&self, history: &History) -> Finding {
        let mut tally = Tally::new(self.kind());
        let margin = history.clocks.widest;
        // Both ends of a gap, and the leases that end it, are estimates across hosts.
        let bound = self.bound_ns.saturating_add(2 * margin);
        for (holds, waits) in by_key(&history.holds, &history.waits) {
            let mut gaps = self.gaps(holds, waits, margin, &mut tally);
            gaps.reverse();
            for gap in &mut gaps {
                let waited = (&holds[gap.after + 1..], waits);
                (gap.from, gap.to) =
                    longest_free_of_them(&history.injections, (gap.from, gap.to), waited);
            }
            for gap in gaps.into_iter().filter(|gap| gap.length() > self.bound_ns) {
                if history.host.awake(gap.from, gap.to) > bound {
                    tally.breach_at(gap.from, || self.tell(holds, &gap));
                } else if gap.exposed {
                    tally.excuse();
                }
            }
        }
        tally.conclude_if_tried(history, "the lock was never free while a client waited")
    }
}

impl LostWakeUp {
    /// The gaps of one key that were longer than the bound, the last first.
    fn gaps(&self, holds: &[Hold], waits: &[Wait], margin: Nanos, tally: &mut Tally) -> Vec<Gap> {
        let mut free = FreeFrom::new(holds);
        let mut ghosts = Ghosts::new(waits);
        let ends = latest_ends(waits);
        let lease = if ghosts.any_unanswered() { shortest_lease(holds) } else { 0 };
        let mut gaps = Vec::new();
        // Of the grants after the gap: the first request, and who waited longest.
        let (mut sent, mut first) = (Nanos::MAX, (Nanos::MAX, OpId(0)));
        for (after, hold) in holds.iter().enumerate().rev() {
            let begin = free.at(after);
            let free = sent.min(ghosts.first_since(hold.start.saturating_sub(margin)));
            let until = free.min(ghosts.unanswered);
            let brief = || {
                holds.get(after + 1).is_some_and(|next| next.start < begin.saturating_add(lease))
            };
            let exposed = (begin < until || begin < free && brief())
                && (first.0 <= begin || waiting_at(begin, waits, &ends));
            tally.expose(u64::from(exposed));
            if until.saturating_sub(begin) > self.bound_ns {
                let gap = |waiter, from, to| Gap { after, waiter, from, to, exposed };
                let granted = gap(first.1, first.0.max(begin), until);
                let longest = longest_wait(begin, until, waits, &ends);
                let denied = longest.map(|(waiter, from, to)| gap(waiter, from, to));
                let gap = [Some(granted), denied].into_iter().flatten().max_by_key(Gap::length);
                gaps.extend(gap.filter(|gap| gap.length() > self.bound_ns));
            }
            sent = sent.min(hold.request_sent());
            first = first.min((hold.wait_start(), hold.op));
        }
        gaps
    }

    fn tell(&self, holds: &[Hold], gap: &Gap) -> (String, Vec<Event>) {
        let before = &holds[gap.after];
        let what = format!(
            "key {} was free and {} waited for it for {}, longer than {}",
            before.key,
            Named(gap.waiter),
            Millis(gap.to - gap.from),
            Millis(self.bound_ns)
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

/// The acquires of a key of which nobody knows whether they were granted, asked for from the last to the first.
struct Ghosts {
    /// When each that came to an end did so, and was called; by end.
    unused: Vec<(Nanos, Nanos)>,
    /// The first call of those that were asked for.
    first: Nanos,
    /// The first call of those that never came to an end; `Nanos::MAX` if there is none.
    unanswered: Nanos,
}

impl Ghosts {
    fn new(waits: &[Wait]) -> Self {
        let (mut unused, mut unanswered) = (Vec::new(), Nanos::MAX);
        for ghost in waits.iter().filter(|wait| wait.perhaps) {
            if ghost.unanswered {
                unanswered = unanswered.min(ghost.from);
            } else {
                unused.push((ghost.to, ghost.from));
            }
        }
        unused.sort_unstable();
        Self { unused, first: Nanos::MAX, unanswered }
    }

    const fn any_unanswered(&self) -> bool {
        self.unanswered != Nanos::MAX
    }

    /// When the first of those that ended at `time` or later was called.
    fn first_since(&mut self, time: Nanos) -> Nanos {
        while let Some((_, from)) = self.unused.pop_if(|(to, _)| *to >= time) {
            self.first = self.first.min(from);
        }
        self.first
    }
}

/// From when each of the holds of a key and all before it certainly were over, asked for from the last to the first.
///
/// Kept for one part of the holds at a time: a time per hold would be as much again as an eighth of the history.
struct FreeFrom<'a> {
    holds: &'a [Hold],
    /// For each part, the answer for all holds before it.
    before: Vec<Nanos>,
    /// Which part is at hand, and its answers.
    part: usize,
    answers: Vec<Nanos>,
}

impl<'a> FreeFrom<'a> {
    /// Holds per part.
    const PART: usize = 4096;

    fn new(holds: &'a [Hold]) -> Self {
        let mut latest = 0;
        let before = holds.chunks(Self::PART).map(|part| {
            let before = latest;
            latest = part.iter().map(over_by).fold(latest, Nanos::max);
            before
        });
        Self { holds, before: before.collect(), part: usize::MAX, answers: Vec::new() }
    }

    /// For the hold at `place`; `Nanos::MAX` if it is not known.
    #[inline]
    fn at(&mut self, place: usize) -> Nanos {
        if place / Self::PART != self.part {
            self.turn_to(place / Self::PART);
        }
        self.answers[place % Self::PART]
    }

    fn turn_to(&mut self, part: usize) {
        let end = self.holds.len().min((part + 1) * Self::PART);
        let mut latest = self.before[part];
        self.answers.clear();
        self.answers.extend(self.holds[part * Self::PART..end].iter().map(|hold| {
            latest = latest.max(over_by(hold));
            latest
        }));
        self.part = part;
    }
}

/// The shortest of the leases of `holds`.
fn shortest_lease(holds: &[Hold]) -> Nanos {
    holds.iter().map(lease).min().unwrap_or_default()
}

/// How long the lease of `hold` was, from when it was asked for.
fn lease(hold: &Hold) -> Nanos {
    hold.valid_until().saturating_sub(hold.request_sent())
}

/// By when `hold` certainly was over: when its release was answered, or else its lease and one more of the same length
/// had run out.
#[inline]
fn over_by(hold: &Hold) -> Nanos {
    hold.release_return()
        .unwrap_or_else(|| hold.end().saturating_add(lease(hold)).max(hold.valid_until()))
}

/// Whether one of `waits` was going on at `time`.
fn waiting_at(time: Nanos, waits: &[Wait], ends: &[Nanos]) -> bool {
    let begun = waits.partition_point(|wait| wait.from <= time);
    begun > 0 && ends[begun - 1] > time
}

/// Who of `waits` waited longest between `from` and `to`, and from when to when.
fn longest_wait(
    from: Nanos,
    to: Nanos,
    waits: &[Wait],
    ends: &[Nanos],
) -> Option<(OpId, Nanos, Nanos)> {
    let begun = waits.partition_point(|wait| wait.from < to);
    let overlapping = (0..begun).rev().take_while(|&place| ends[place] > from);
    let parts = overlapping.map(|place| &waits[place]).filter(|wait| wait.to > from);
    parts
        .map(|wait| (wait.op, wait.from.max(from), wait.to.min(to)))
        .max_by_key(|part| part.2 - part.1)
}
