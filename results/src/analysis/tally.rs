//! Counts violations and the opportunities for them, and derives the verdict. An opportunity
//! (`exposures` in a finding) is a situation in which a broken lock could have shown the violation,
//! such as a contended hold. Without an opportunity, the absence of violations proves nothing, so
//! the verdict is `unknown`.

use std::collections::BTreeMap;
use std::fmt;

use history::event::{Event, EventKind, Nanos, OpId, Released, StepOutcome, flags};
use history::hold::Hold;
use history::verdict::{Finding, Proof, Verdict, Violation, ViolationKind};
use text::lang::Lang;
use text::message::{Message, message};
use text::order::Order;

use crate::analysis::checker::{EVIDENCE_LIMIT, History};

/// The minimum clock tolerance, in nanoseconds.
const EPSILON: Nanos = 1_000;

/// The clock tolerance of `history` in nanoseconds. Closer times count as simultaneous, because the
/// clocks of two cores may differ by this much.
pub(crate) fn epsilon(history: &History) -> Nanos {
    history.host.clock_step_back_ns.max(EPSILON)
}

/// A finding under construction.
pub(crate) struct Tally {
    finding: Finding,
    /// The proof to attach to the next violation.
    proof: Proof,
}

impl Tally {
    pub(crate) fn new(kind: ViolationKind) -> Self {
        let proof = match kind {
            ViolationKind::Leak => Proof::Server,
            ViolationKind::GrantBornDead => Proof::SameClock,
            kind if kind.is_damage() => Proof::Sequence,
            _ => Proof::ClockBounds,
        };

        Self {
            finding: Finding {
                kind,
                verdict: Verdict::Unknown,
                count: 0,
                within_lease: 0,
                past_lease: 0,
                exposures: 0,
                reason: None,
                untried: false,
                violations: Vec::new(),
                proofs: BTreeMap::new(),
                instants: Vec::new(),
            },
            proof,
        }
    }

    /// Sets what proves the following violations.
    pub(crate) const fn by(&mut self, proof: Proof) -> &mut Self {
        self.proof = proof;
        self
    }

    fn count(&mut self, more: u64) {
        self.finding.count += more;
        *self.finding.proofs.entry(self.proof).or_default() += more;
    }

    /// Adds opportunities for a violation.
    pub(crate) const fn add_opportunities(&mut self, exposures: u64) {
        self.finding.exposures += exposures;
    }

    /// Whether there was any opportunity for a violation.
    pub(crate) const fn has_opportunities(&self) -> bool {
        self.finding.exposures > 0
    }

    /// Removes one opportunity whose outcome cannot be determined.
    pub(crate) const fn remove_opportunity(&mut self) {
        self.finding.exposures = self.finding.exposures.saturating_sub(1);
    }

    /// Counts `count` violations with one cause. `describe` is called only until the finding has
    /// `EVIDENCE_LIMIT` descriptions.
    pub(crate) fn violation(
        &mut self,
        count: u64,
        describe: impl FnOnce() -> (Message, Vec<Event>),
    ) {
        self.count(count);
        self.keep(None, describe);
    }

    /// Counts one violation that occurred at time `at`.
    pub(crate) fn violation_at(
        &mut self,
        at: Nanos,
        describe: impl FnOnce() -> (Message, Vec<Event>),
    ) {
        self.violations_at(1, at, describe);
    }

    /// Counts `count` violations with one cause, which occurred at time `at`.
    pub(crate) fn violations_at(
        &mut self,
        count: u64,
        at: Nanos,
        describe: impl FnOnce() -> (Message, Vec<Event>),
    ) {
        self.finding.instants.push(at);
        self.violation(count, describe);
    }

    /// Counts an overlap that began at `at`. `within_lease` is `None` if it is unknown whether both
    /// leases were valid.
    #[inline]
    pub(crate) fn overlap(
        &mut self,
        at: Nanos,
        within_lease: Option<bool>,
        describe: impl FnOnce() -> (Message, Vec<Event>),
    ) {
        self.finding.instants.push(at);
        self.count(1);
        match within_lease {
            Some(true) => self.finding.within_lease += 1,
            Some(false) => self.finding.past_lease += 1,
            None => {}
        }
        self.keep(within_lease, describe);
    }

    /// Describes a violation, unless the finding already has `EVIDENCE_LIMIT` descriptions.
    fn keep(
        &mut self,
        within_lease: Option<bool>,
        describe: impl FnOnce() -> (Message, Vec<Event>),
    ) {
        if self.finding.violations.len() < EVIDENCE_LIMIT {
            let (what, mut evidence) = describe();
            evidence.order_by_key(|event| event.at);
            self.finding.violations.push(Violation {
                kind: self.finding.kind,
                within_lease,
                what,
                evidence,
                proof: Some(self.proof),
            });
        }
    }

    /// Returns the finding. Without an opportunity it is `unknown`, with `vacuous` as the reason.
    pub(crate) fn conclude(self, history: &History, vacuous: &Message) -> Finding {
        if self.has_opportunities() {
            return self.decided(history, Verdict::Valid, None);
        }

        // The clock errors between hosts may be what removed the opportunities.
        let unordered = history.is_contended()
            && !history.holds().iter().any(|hold| history.is_opportunity(hold));
        if unordered || history.clocks.hides_contention {
            return self.undecided(history, &history.clocks.unresolved());
        }

        let kind = self.finding.kind;
        let needs_contention = kind.is_overlap()
            || matches!(kind, ViolationKind::DuplicateRebuild | ViolationKind::OverAdmission);
        let uncontended =
            !history.holds().is_empty() && (needs_contention || !history.is_contended());
        if !uncontended {
            return self.undecided(history, vacuous);
        }
        self.uncontended(history, vacuous)
    }

    /// Like `undecided`, if `reason` is a lack of contention, which the default gate passes.
    pub(crate) fn uncontended(self, history: &History, reason: &Message) -> Finding {
        let mut finding = self.decided(history, Verdict::Valid, None);
        finding.doubt_contention(reason);
        finding
    }

    /// Like `conclude`, for a kind of violation that needs a situation which a trial may never
    /// produce. A complete history without an opportunity gives an `untried` finding, which does
    /// not affect the trial's verdict.
    pub(crate) fn conclude_if_tried(self, history: &History, vacuous: &Message) -> Finding {
        let untried =
            self.finding.exposures == 0 && self.finding.count == 0 && history.truncated.is_none();
        if untried {
            return Finding { untried, ..self.undecided(history, vacuous) };
        }
        self.conclude(history, vacuous)
    }

    /// Returns an `unknown` finding with `reason`, unless a violation was proved.
    pub(crate) fn undecided(self, history: &History, reason: &Message) -> Finding {
        self.decided(history, Verdict::Unknown, Some(reason.clone()))
    }

    /// Returns the finding with `verdict` and `reason`, unless a proved violation or an incomplete
    /// history overrides them. An application that may have only one instance is never valid.
    fn decided(mut self, history: &History, verdict: Verdict, reason: Option<Message>) -> Finding {
        // Proofs are reported only for distributed trials.
        let distributed = history.clocks.is_distributed();
        if !distributed {
            self.finding.proofs.clear();
        }
        for violation in &mut self.finding.violations {
            if !distributed {
                violation.proof = None;
            } else if let Some(proof) = violation.proof {
                violation.what = message!(
                    "violation-proved-by",
                    what = violation.what,
                    why = proof.name(Lang::En)
                );
            }
        }

        let may_be_one_instance =
            history.http_trial.as_deref().is_some_and(|trial| trial.record.may_be_one_instance);
        let (verdict, reason) = match &history.truncated {
            _ if self.finding.count > 0 => (Verdict::Violated, None),
            Some(why) => (Verdict::Unknown, Some(message!("history-incomplete", why))),
            None if verdict == Verdict::Valid && may_be_one_instance => {
                (Verdict::Unknown, Some(message!("app-one-instance")))
            }
            None => (verdict, reason),
        };
        Finding { verdict, reason, ..self.finding }
    }
}

/// Names an operation in a message.
pub fn named(op: OpId) -> Message {
    message!("operation-of-worker", count = op.sequence(), count_worker = op.worker())
}

/// Formats a duration in milliseconds for messages.
pub(crate) struct Millis(pub(crate) Nanos);

impl fmt::Display for Millis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:03} ms", self.0 / 1_000_000, self.0 / 1_000 % 1_000)
    }
}

/// The `AcquireReturn` event of `hold`.
pub(crate) fn granted(hold: &Hold) -> Event {
    let valid_until = if hold.valid_until() == Nanos::MAX { 0 } else { hold.valid_until() };
    let returned = event(hold, hold.start, EventKind::AcquireReturn);
    Event { arg: hold.request_sent(), seq: valid_until, ..returned }
}

/// The event that marks the last moment at which `hold` certainly held the lock: the release call,
/// the last successful lease check, or the last recorded event.
pub(crate) fn ended(hold: &Hold) -> Event {
    let kind = match hold.release_call() {
        _ if hold.has(flags::CHECKING_CALLER) => EventKind::Check,
        Some(_) => EventKind::ReleaseCall,
        None => EventKind::Point,
    };
    event(hold, hold.end(), kind)
}

/// The release call and release reply of `hold`, if they happened.
pub(crate) fn released(hold: &Hold) -> Vec<Event> {
    let called = hold.release_call().map(|at| event(hold, at, EventKind::ReleaseCall));
    let answered = hold
        .release_return()
        .map(|at| Event { arg: hold.release.into(), ..event(hold, at, EventKind::ReleaseReturn) });
    called.into_iter().chain(answered).collect()
}

/// The event of an acquire call.
pub(crate) fn called(op: OpId, key: u32, at: Nanos) -> Event {
    let outcome = StepOutcome::Ok;
    Event { at, op, key, kind: EventKind::AcquireCall, outcome, flags: 0, arg: 0, seq: 0 }
}

/// Whether the release of `hold` reported `released`.
#[inline]
pub(crate) const fn reported(hold: &Hold, released: Released) -> bool {
    hold.release == released as u8
}

fn event(hold: &Hold, at: Nanos, kind: EventKind) -> Event {
    let Hold { op, key, flags, .. } = *hold;
    Event { at, op, key, kind, outcome: StepOutcome::Ok, flags, arg: 0, seq: 0 }
}
