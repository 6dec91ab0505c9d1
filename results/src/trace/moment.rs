//! The entries of a trace's timeline, described in plain words.
//!
//! A lane holds the events of one operation.

use crate::history::event::{Event, EventKind, Nanos, Outcome, Released, StepOutcome, flags};
use crate::history::verdict::{Violation, ViolationKind};
use crate::trace::breach::Breach;
use crate::trace::lane::Lane;
use crate::trace::lease_term::LeaseTerm;
use crate::trace::ruler::Ruler;

/// The type of a timeline entry, which selects its marker in the diagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sign {
    /// An acquire call.
    Asked,
    /// An acquisition.
    Granted,
    /// A request that was rejected, failed or got no reply.
    Refused,
    /// A read of the resource.
    Read,
    /// A write to the resource.
    Write,
    /// A lease check, a renewal, or a notification that the lock was lost.
    Look,
    /// The expiry of the lease.
    LeaseEnd,
    /// A release.
    Release,
    /// Anything else.
    Other,
}

/// One entry of a trace's timeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Moment {
    /// Its timestamp.
    pub at: Nanos,
    /// The index of its lane.
    pub lane: usize,
    /// The lock key.
    pub key: u32,
    /// Its type.
    pub sign: Sign,
    /// The description in the text trace.
    pub words: String,
    /// A label of one or two words for the diagram.
    pub label: String,
    /// Its relevance. When space is short, entries with the lowest weight are omitted first.
    pub weight: u8,
}

impl Moment {
    /// An entry for the violation itself, used if no event was recorded at that time.
    pub(crate) fn of_violation(breach: &Breach, violation: &Violation) -> Self {
        Self {
            at: breach.from,
            lane: breach.lane,
            key: violation.evidence.first().map_or(0, |event| event.key),
            sign: Sign::Other,
            words: match violation.kind {
                ViolationKind::LostWakeUp => "still waiting".to_owned(),
                _ => "from here on".to_owned(),
            },
            label: String::new(),
            weight: 10,
        }
    }
}

/// The timeline of `lanes`, in time order. Includes lease expiries before `last`.
pub(crate) fn moments(lanes: &[Lane], ruler: &Ruler, last: Nanos, term: LeaseTerm) -> Vec<Moment> {
    let mut moments = Vec::new();
    for (index, lane) in lanes.iter().enumerate() {
        for (number, event) in lane.events.iter().enumerate() {
            let (before, rest) = lane.events.split_at(number);
            let context = EventContext { event, before, after: &rest[1..], ruler, term };
            moments.extend(context.moment(index));
        }
        moments.extend(lease_ends(lane, index, last));
    }
    moments.sort_by_key(|moment| (moment.at, moment.lane));
    moments
}

/// The expiries of a lane's leases that came before both `last` and the release.
fn lease_ends(lane: &Lane, index: usize, last: Nanos) -> impl Iterator<Item = Moment> {
    let released_at = |key| {
        let removed = |event: &&Event| event.kind == EventKind::ReleaseReturn && event.key == key;
        lane.events.iter().find(removed).map(|event| event.at)
    };
    let expired = lane.holds.iter().filter(move |hold| {
        (hold.start..last).contains(&hold.valid_until())
            && released_at(hold.key).is_none_or(|at| at > hold.valid_until())
    });
    expired.map(move |hold| Moment {
        at: hold.valid_until(),
        lane: index,
        key: hold.key,
        sign: Sign::LeaseEnd,
        words: "lease expires".to_owned(),
        label: "expired".to_owned(),
        weight: 9,
    })
}

/// An event, with the other events of its operation as context.
struct EventContext<'a> {
    event: &'a Event,
    before: &'a [Event],
    after: &'a [Event],
    ruler: &'a Ruler,
    term: LeaseTerm,
}

impl EventContext<'_> {
    fn moment(&self, lane: usize) -> Option<Moment> {
        let (sign, weight, label, words) = match self.event.kind {
            EventKind::AcquireCall | EventKind::AcquireReturn | EventKind::Renew => {
                self.of_lock()?
            }
            EventKind::Enter | EventKind::Read | EventKind::Write | EventKind::Exit => {
                self.of_resource()?
            }
            EventKind::ReleaseCall | EventKind::ReleaseReturn | EventKind::Lapse => {
                self.of_release()
            }
            _ => self.of_others()?,
        };
        let (at, key) = (self.event.at, self.event.key);
        // If the lease expiry was not recorded (`seq` is 0), the diagram cannot draw it, so the
        // label describes the lease instead.
        let label = if sign == Sign::Granted && self.event.seq == 0 {
            format!("{label} with {}", self.term.words())
        } else {
            label.to_owned()
        };
        Some(Moment { at, lane, key, sign, words, label, weight })
    }

    fn of_lock(&self) -> Option<(Sign, u8, &'static str, String)> {
        let (event, key) = (self.event, self.event.key);
        Some(match (event.kind, event.outcome) {
            (EventKind::AcquireCall, _) => {
                (Sign::Asked, 6, "requests", format!("requests key {key}"))
            }
            (EventKind::AcquireReturn, StepOutcome::Ok) => {
                (Sign::Granted, 10, "acquired", self.granted())
            }
            (EventKind::AcquireReturn, StepOutcome::Fail) => {
                (Sign::Refused, 8, "denied", format!("is denied key {key}"))
            }
            (EventKind::AcquireReturn, StepOutcome::Info) => {
                let words = format!("gets no reply: may have acquired key {key}");
                (Sign::Refused, 8, "no answer", words)
            }
            (EventKind::Renew, StepOutcome::Info) => {
                (Sign::Look, 3, "renews", "sends a lease renewal".to_owned())
            }
            (EventKind::Renew, StepOutcome::Ok) => {
                (Sign::Look, 4, "renewed", "its lease was renewed".to_owned())
            }
            (EventKind::Renew, StepOutcome::Fail) => {
                (Sign::Refused, 8, "not renewed", "its lease was not renewed".to_owned())
            }
            _ => return None,
        })
    }

    fn granted(&self) -> String {
        let Event { at, key, seq: until, .. } = *self.event;
        let lease = match until {
            0 => format!("with {}", self.term.words()),
            until if until > at => {
                format!("with {} of its lease left", self.ruler.length(until - at))
            }
            until => format!("{} after its lease had expired", self.ruler.length(at - until)),
        };
        match self.event.flags {
            mode if mode & flags::PERMIT != 0 => format!("acquires a permit of key {key}, {lease}"),
            mode if mode & flags::SHARED != 0 => format!("acquires key {key} as a reader, {lease}"),
            _ => format!("acquires key {key}, {lease}"),
        }
    }

    fn of_resource(&self) -> Option<(Sign, u8, &'static str, String)> {
        let event = self.event;
        let step = match event.seq {
            0 => String::new(),
            step => format!(" (resource step {step})"),
        };
        Some(match (event.kind, event.outcome) {
            (EventKind::Enter, StepOutcome::Ok) if self.next_is(EventKind::Read) => return None,
            (EventKind::Enter, StepOutcome::Ok) => {
                let words = format!("enters{}{step}", inside(event.arg));
                (Sign::Read, 6, "enters", words)
            }
            (EventKind::Read, StepOutcome::Ok) => {
                let entered = self
                    .before
                    .last()
                    .filter(|last| last.kind == EventKind::Enter && last.seq == event.seq);
                let entry =
                    entered.map_or_else(String::new, |e| format!("enters{}, and ", inside(e.arg)));
                (Sign::Read, 7, "reads", format!("{entry}reads {}{step}", event.arg))
            }
            (EventKind::Write, StepOutcome::Ok) => {
                (Sign::Write, 10, "writes", format!("write accepted{step}"))
            }
            (EventKind::Write, StepOutcome::Fail) => {
                let words = format!("write rejected{step}");
                (Sign::Refused, 9, "write rejected", words)
            }
            (EventKind::Write, StepOutcome::Info) => {
                let words = "write gets no reply: may have been applied".to_owned();
                (Sign::Refused, 9, "write unanswered", words)
            }
            (EventKind::Exit, StepOutcome::Ok)
                if self.before.last().is_some_and(|last| last.seq == event.seq) =>
            {
                return None;
            }
            (EventKind::Exit, StepOutcome::Ok) => {
                (Sign::Other, 3, "leaves", format!("leaves{step}"))
            }
            _ if event.flags & flags::STALE != 0 => {
                let words = format!("is rejected by the resource, which saw a newer token{step}");
                (Sign::Refused, 9, "rejected", words)
            }
            _ => (Sign::Refused, 7, "no answer", "gets no reply from the resource".to_owned()),
        })
    }

    fn next_is(&self, kind: EventKind) -> bool {
        self.after.first().is_some_and(|next| next.kind == kind && next.seq == self.event.seq)
    }

    fn of_release(&self) -> (Sign, u8, &'static str, String) {
        let event = self.event;
        let (label, words) = match (event.kind, event.outcome) {
            (EventKind::ReleaseCall, _) => ("releases", "sends its release"),
            (EventKind::Lapse, _) => {
                ("left to expire", "finishes and deliberately lets its lease expire")
            }
            (_, StepOutcome::Info) => {
                ("release unanswered", "release gets no reply: may have taken effect")
            }
            (_, StepOutcome::Fail) => ("release failed", "release fails with no effect"),
            (_, StepOutcome::Ok) => match Released::from_code(event.arg) {
                Some(Released::Removed) => ("removed", "release returns: a lock was removed"),
                Some(Released::NotHeld) => ("not held", "release returns: lock not held"),
                _ => ("answered", "release returns without reporting its effect"),
            },
        };
        (Sign::Release, 8, label, words.to_owned())
    }

    fn of_others(&self) -> Option<(Sign, u8, &'static str, String)> {
        let event = self.event;
        Some(match event.kind {
            EventKind::Start => (Sign::Other, 1, "", "starts its operation".to_owned()),
            EventKind::Token => {
                (Sign::Other, 5, "token", format!("has fencing token {}", event.arg))
            }
            EventKind::Check if event.outcome == StepOutcome::Ok => {
                (Sign::Look, 7, "check: valid", "checks its lease: valid".to_owned())
            }
            EventKind::Check => (Sign::Look, 9, "check: lost", "checks its lease: lost".to_owned()),
            EventKind::LostSignal => {
                (Sign::Look, 9, "loss signal", "is notified that its lock is lost".to_owned())
            }
            EventKind::Finish => {
                let outcome =
                    Outcome::from_code(event.arg).map_or("unrecognized outcome", Outcome::name);
                (Sign::Other, 2, "", format!("ends: {outcome}"))
            }
            EventKind::Enqueued => {
                (Sign::Other, 4, "queued", format!("is queued at position {}", event.arg))
            }
            EventKind::PoolWait => {
                let words = format!("waited {} for a connection", self.ruler.length(event.arg));
                (Sign::Other, 2, "", words)
            }
            EventKind::Point => (Sign::Other, 1, "", format!("passes point {}", event.arg)),
            _ => return None,
        })
    }
}

/// A clause that says how many other clients are in the critical section.
fn inside(others: u64) -> String {
    match others {
        0 => String::new(),
        1 => " while 1 other is inside".to_owned(),
        others => format!(" while {others} others are inside"),
    }
}
