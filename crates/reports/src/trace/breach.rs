//! Locates a violation on the timeline of its trace.
//!
//! A lane holds the events of one operation. A lane is *named* if the evidence of the violation
//! refers to its operation.

use history::event::{Event, EventKind, Nanos};
use history::hold::UNIT;
use history::verdict::{Proof, Violation, ViolationKind};

use crate::trace::lane::{Lane, collision, offending_writer};

/// The label of a violation of a concurrency limit.
pub(super) const OVERCROWDED: &str = "one client too many";

/// When and in which lane a violation occurred, with a short label.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Breach {
    /// The start of the violation.
    pub from: Nanos,
    /// Its end; equal to `from` for an instantaneous violation.
    pub to: Nanos,
    /// The index of the offending lane.
    pub lane: usize,
    /// A short description of the violation.
    pub words: &'static str,
}

impl Breach {
    /// Whether the event at `at` in `lane` is the start of the violation. Allows for the resolution
    /// of evidence timestamps, about a microsecond.
    pub fn is(&self, at: Nanos, lane: usize) -> bool {
        self.lane == lane && at.abs_diff(self.from) <= UNIT
    }

    /// Locates a violation of a concurrency limit: the moment when the last of the named `lanes`
    /// entered the resource.
    pub(super) fn of_overcrowding(lanes: &[Lane]) -> Option<Self> {
        let named = lanes.iter().enumerate().filter(|(_, lane)| lane.named);
        let entries = named.filter_map(|(index, lane)| {
            Some((index, lane.events.iter().find(|event| event.kind == EventKind::Enter)?))
        });
        let (lane, entry) = entries.max_by_key(|(_, entry)| entry.seq)?;
        Some(Self { from: entry.at, to: entry.at, lane, words: OVERCROWDED })
    }

    /// Locates `violation` among the operations in `lanes`; `None` if it has no specific time.
    pub(crate) fn of(violation: &Violation, lanes: &[Lane]) -> Option<Self> {
        let evidence = violation.evidence.as_slice();
        let lane_of = |event: &Event| lanes.iter().position(|lane| lane.op == event.op);
        let last = |kind| evidence.iter().rev().find(|event| event.kind == kind);

        let (begin, to, words) = match violation.kind {
            kind if kind.is_overlap() && violation.proof == Some(Proof::Sequence) => {
                let granted = last(EventKind::AcquireReturn)?;
                (granted, granted.at, "another holder, by sequence numbers")
            }
            kind if kind.is_overlap() => return overlap(evidence, lanes),
            ViolationKind::NonOwnerRelease => {
                let called = last(EventKind::ReleaseCall)?;
                let answered = last(EventKind::ReleaseReturn).unwrap_or(called);
                (called, answered.at, "releases another client's lock")
            }
            ViolationKind::GrantBornDead => {
                let granted = last(EventKind::AcquireReturn)?;
                (granted, granted.at, "acquired with an expired lease")
            }
            ViolationKind::LostWakeUp => {
                let waiter = last(EventKind::AcquireCall)?;
                let end = wait_end(waiter, evidence, lanes, true)?;
                (waiter, end, "lock is free, no waiter is woken")
            }
            ViolationKind::Starvation => {
                let waiter = last(EventKind::AcquireCall)?;
                (waiter, wait_end(waiter, evidence, lanes, false)?, "overtaken by later requests")
            }
            ViolationKind::Leak => return None,
            kind if kind.is_damage() => return damage(kind, lanes),
            _ => {
                let event = evidence.last()?;
                (event, event.at, "violation detected here")
            }
        };

        Some(Self { from: begin.at, to: to.max(begin.at), lane: lane_of(begin)?, words })
    }
}

/// Locates the overlap of two holds of one lock. If their times do not overlap, locates the earlier
/// holder's late write, made after the other had entered the critical section.
fn overlap(evidence: &[Event], lanes: &[Lane]) -> Option<Breach> {
    let mut grants = evidence.iter().filter(|event| event.kind == EventKind::AcquireReturn);
    let earlier = grants.next()?;
    let later = grants.next()?;
    let ends = evidence.iter().filter(|event| event.kind != EventKind::AcquireReturn);
    let end = ends.map(|event| event.at).min().unwrap_or(later.at);

    let lane = |op| lanes.iter().position(|lane| lane.op == op);
    if end > later.at {
        let words = if lanes.len() > 2 { "too many holders" } else { "two definite holders" };
        return Some(Breach { from: later.at, to: end, lane: lane(later.op)?, words });
    }

    let index = lane(earlier.op)?;
    let at = lanes[index].wrote()?.at;
    Some(Breach { from: at, to: at, lane: index, words: "write after another client entered" })
}

/// Locates a data anomaly: the last offending write, or else the last offending acquisition.
fn damage(kind: ViolationKind, lanes: &[Lane]) -> Option<Breach> {
    if let Some(lane) = offending_writer(lanes) {
        let collided = collision(lanes, lane).map(|collision| collision.interval.at);
        let at = collided.or_else(|| Some(lanes[lane].wrote()?.at))?;
        let words = match kind {
            _ if collided.is_some() => "write based on a stale read",
            _ if lanes[lane].writes() > 1 => "last of the suspect writes",
            ViolationKind::LostUpdate => "lost or overwriting write",
            _ => "violating write",
        };
        return Some(Breach { from: at, to: at, lane, words });
    }

    let named = lanes.iter().enumerate().filter(|(_, lane)| lane.named && !lane.holds.is_empty());
    let (at, lane) = named.map(|(index, lane)| (lane.begin(), index)).max()?;
    let words = "one holder too many";
    Some(Breach { from: at, to: at, lane, words })
}

/// Returns when the wait that began with the acquire call `waiter` ended. This is the waiter's own
/// acquisition if `evidence` has it, or else the last acquisition by another client in `evidence`,
/// or else the reply to the waiter.
///
/// Set `sent` to date an acquisition by when its request was sent instead of by its reply. This is
/// needed for a lost wake-up, where the reported wait must end while the lock was still free: the
/// server may have granted the lock at any time after the request was sent.
fn wait_end(waiter: &Event, evidence: &[Event], lanes: &[Lane], sent: bool) -> Option<Nanos> {
    let is_answer = |event: &&Event| {
        event.kind == EventKind::AcquireReturn && event.key == waiter.key && event.at >= waiter.at
    };
    let grants = || evidence.iter().filter(is_answer);
    if let Some(grant) =
        grants().find(|event| event.op == waiter.op).or_else(|| grants().next_back())
    {
        return Some(if sent && grant.arg > waiter.at { grant.arg } else { grant.at });
    }

    let lane = lanes.iter().find(|lane| lane.op == waiter.op)?;
    let answer = lane.events.iter().find(is_answer);
    Some(answer.map_or_else(|| lane.end(), |event| event.at))
}
