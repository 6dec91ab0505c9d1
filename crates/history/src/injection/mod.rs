//! The faults injected during a trial, and the evidence that they took effect.

pub mod property;
#[cfg(any(test, feature = "samples"))]
pub mod sample;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::{Message, message};

use crate::event::{Nanos, OpId, Released, flags};
use crate::hold::Hold;
use crate::injection::property::Property;
use crate::operation::Operation;

/// One scheduled injection of a fault.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Injection {
    /// The name of the fault.
    pub fault: String,
    /// Describes the affected client or server; empty if there was none.
    pub target: String,
    /// The scheduled time, on the monotonic clock.
    pub planned: Nanos,
    /// Whether it waited for a client to reach a step of an operation: the `point` of its fault.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub at_point: bool,
    /// When its effect was observed; `None` if it never was.
    pub begun: Option<Nanos>,
    /// When it was healed; `None` if it never was, or cannot be.
    pub ended: Option<Nanos>,
    /// The affected workers, as inclusive ranges; `None` for a server fault, which affects all of
    /// them.
    pub workers: Option<Vec<(u32, u32)>>,
    /// Whether the target server was unavailable to all clients until the fault ended. If so, only
    /// a holder that is still working when service resumes can overlap with another client.
    #[serde(default)]
    pub away: bool,
    /// When another server took over, if that happened before the fault ended.
    #[serde(default)]
    pub back: Option<Nanos>,
    /// One sentence of evidence that the fault took effect.
    pub proof: Option<String>,
    /// Why its effect could not be confirmed.
    pub unproved: Option<String>,
    /// Why it certainly had no effect: no client reached the step of an operation at which it was
    /// to be injected, or it was never started.
    pub missed: Option<String>,
    /// The interval in which clients could reach a server that had lost its replicas or its quorum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub degraded: Option<(Nanos, Nanos)>,
    /// Which clients were on which side, if the fault was a network partition of both servers and
    /// clients.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cut: Option<Cut>,
}

/// A network partition with servers and clients on both sides. It starts when its injection takes
/// effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cut {
    /// The workers on the side of the old leader: first and last of each range.
    pub minority: Vec<(u32, u32)>,
    /// When healing started.
    pub healed: Nanos,
}

impl Cut {
    /// Whether `op` ran on the minority side.
    pub fn isolates(&self, op: OpId) -> bool {
        self.minority.iter().any(|(first, last)| (*first..=*last).contains(&op.worker()))
    }
}

impl Injection {
    /// Whether its fault has `property`.
    pub fn has(&self, property: Property) -> bool {
        property.holds_for(&self.fault)
    }

    /// Whether it took effect, and nothing contradicts the proof.
    pub fn is_confirmed(&self) -> bool {
        self.unproved.is_none() && self.effective_at().is_some()
    }

    /// When the fault took effect, if that is confirmed.
    pub fn effective_at(&self) -> Option<Nanos> {
        if self.proof.is_some() { self.begun } else { None }
    }

    /// The interval in which a confirmed fault was active. Without a recorded end, a client fault
    /// lasts forever (the client was killed) and a server fault is instantaneous.
    pub fn active_interval(&self) -> Option<(Nanos, Nanos)> {
        let from = self.effective_at()?;
        let default_end = if self.workers.is_some() { Nanos::MAX } else { from };
        Some((from, self.ended.unwrap_or(default_end).max(from)))
    }

    /// Whether the fault affected `worker`.
    pub fn concerns(&self, worker: u32) -> bool {
        self.workers.as_ref().is_none_or(|ranges| {
            ranges.iter().any(|(first, last)| (*first..=*last).contains(&worker))
        })
    }

    /// The earliest time at which another client could acquire a lock that an affected holder is
    /// still using; `None` if never.
    pub fn rival_can_acquire_from(&self) -> Option<Nanos> {
        if self.away { self.back.or(self.ended) } else { self.effective_at() }
    }

    /// The end time of a confirmed client fault, if it ended after `load_end`. Injections are
    /// scheduled to end before the load does, but one that waits for a client to reach an injection
    /// point can start late.
    pub fn end_after(&self, load_end: Nanos) -> Option<Nanos> {
        if self.effective_at().is_none() || self.workers.is_none() {
            return None;
        }
        self.ended.filter(|end| *end > load_end)
    }

    /// The holds of affected clients that were active at time `at`. `holds` belong to one key and
    /// are sorted by start.
    pub fn holders<'a>(&self, holds: &'a [Hold], at: Nanos) -> impl Iterator<Item = &'a Hold> {
        let begun = &holds[..holds.partition_point(|hold| hold.start <= at)];
        let latest = begun.last().map_or(0, |last| last.start);

        begun.iter().filter(move |hold| {
            // Without a reply to its release, a hold lasts until its lease ends or another client
            // acquires the lock.
            let over = hold.release_return().unwrap_or(hold.end().max(hold.valid_until()));
            let replaced = !hold.has(flags::SHARED | flags::PERMIT)
                && hold.release_return().is_none()
                && hold.end() < latest;
            at <= over && !replaced && self.concerns(hold.op.worker())
        })
    }
}

/// Fault injection counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Injections {
    /// Scheduled injections.
    pub planned: u64,
    /// Injections with a confirmed effect.
    pub proved: u64,
    /// Confirmed injections that were opportunities for a violation: another client sent an acquire
    /// at a time when the lock could have been granted to it.
    pub hit: u64,
    /// Total locks held by the affected clients at injection time.
    #[serde(default)]
    pub locks: u64,
    /// Application instances that held those locks. If an instance's clients share a session, this counts the affected sessions, each
    /// holding `locks / sessions` on average.
    #[serde(default)]
    pub sessions: u64,
    /// Keys held at injection time that were requested when they should have been free, but never
    /// acquired again.
    #[serde(default)]
    pub stuck: u64,
    /// Affected holders that learned of the lock loss only on release.
    #[serde(default)]
    pub untold: u64,
}

impl Injections {
    /// Sums the counts of several trials; `None` if there are none.
    pub fn sum(trials: impl Iterator<Item = Self>) -> Option<Self> {
        trials.reduce(|sum, trial| Self {
            planned: sum.planned.saturating_add(trial.planned),
            proved: sum.proved.saturating_add(trial.proved),
            hit: sum.hit.saturating_add(trial.hit),
            locks: sum.locks.saturating_add(trial.locks),
            sessions: sum.sessions.saturating_add(trial.sessions),
            stuck: sum.stuck.saturating_add(trial.stuck),
            untold: sum.untold.saturating_add(trial.untold),
        })
    }
}

/// The time from the last fault that affected a holder until it was notified of losing its lock;
/// `None` if no fault preceded a notification.
pub fn loss_notice_delay(injections: &[Injection], operation: &Operation) -> Option<Nanos> {
    let told = operation.told_of_loss;
    last_fault_during_hold(injections, operation, told).map(|at| told - at)
}

/// Whether a holder was affected by a fault and learned only from its release that it had lost the
/// lock.
pub fn is_unnoticed_loss(injections: &[Injection], operation: &Operation) -> bool {
    operation.told_of_loss == 0
        && operation.release == Some(Released::NotHeld)
        && last_fault_during_hold(injections, operation, operation.release_call).is_some()
}

/// The time of the last fault that affected the client of `operation` between its acquisition and
/// `until`.
fn last_fault_during_hold(
    injections: &[Injection],
    operation: &Operation,
    until: Nanos,
) -> Option<Nanos> {
    let held = operation.acquire_return..=until;
    injections
        .iter()
        .filter(|injection| injection.concerns(operation.op.worker()))
        .filter_map(Injection::effective_at)
        .filter(|at| operation.acquire_return != 0 && held.contains(at))
        .max()
}

/// Returns the reason to distrust a trial's verdicts if the effect of any fault is unconfirmed.
pub fn unconfirmed_reason(injections: &[Injection]) -> Option<Message> {
    let why = |injection: &Injection| injection.unproved.clone();
    let unproved: Vec<String> = injections.iter().filter_map(why).collect();
    let count = unproved.len();
    let first = unproved.into_iter().next()?;

    Some(match injections.len() {
        1 => message!("unconfirmed-fault", why = first),
        due => message!("unconfirmed-faults", count, count_due = due, why = first),
    })
}

#[cfg(test)]
mod tests {
    use super::sample::pause;
    use super::*;

    #[test]
    fn only_unconfirmed_faults_make_verdicts_doubtful() {
        let unconfirmed =
            Injection { proof: None, unproved: Some("it ran on".into()), ..pause(100, None) };
        let told = unconfirmed_reason(&[pause(10, None), unconfirmed]);
        let expected = "1 of 2 scheduled faults were not confirmed: it ran on";
        assert_eq!(told.as_deref(), Some(expected));
        assert_eq!(unconfirmed_reason(&[pause(10, None)]), None);
        let missed =
            Injection { proof: None, missed: Some("nobody came".into()), ..pause(5, None) };
        assert_eq!(unconfirmed_reason(&[missed]), None, "it certainly did nothing");
    }
}
