//! The result of a check.
//!
//! A case may show no violation only because its situation never occurred. To keep such a case from
//! passing, the only way to construct a pass is a [`Proof`], which needs recorded [`Evidence`].

use std::cmp::Reverse;
use std::collections::HashSet;

use applications::wire::Recording;
use history::event::Outcome as Reply;
use history::http::request::HttpRequest;
use history::timeline::{Step, condensed};
use itertools::Itertools as _;
use results::audit::advice::cause_of;
use results::audit::impact::{Consequence, Rating, Trigger};
use results::audit::{Finding, Outcome};
use results::http::balance::overlap;
use text::audit::{Code, Message};

const OUTCOMES_WORST_FIRST: [Outcome; 5] = [
    Outcome::Defect,
    Outcome::Inherent,
    Outcome::Inconclusive,
    Outcome::Pass,
    Outcome::NotApplicable,
];

/// A timeline has one of these if a command was made to fail without effect. A COMMIT fails by the
/// loss of its connection, instead of by an error reply.
pub(super) const REJECTIONS: [Code; 2] = [Code::RequestRejected, Code::RequestLost];

/// Ends a check that has turned out not to apply, for this reason.
#[derive(Debug, thiserror::Error)]
#[error("the check does not apply")]
pub(super) struct NotApplicable(pub(super) Message);

/// Something that must have happened for a case to test its property.
#[derive(Clone, Copy)]
pub(super) enum Evidence {
    /// The timeline has this fault or observation.
    Event(Code),
    /// The timeline has one of the [`REJECTIONS`].
    Rejection,
    /// A request got this reply.
    Reply(Reply),
    /// Two instances handled requests for one item at the same time.
    Overlap,
    /// An instance rebuilt a cache entry.
    Rebuild,
}

/// What happened in a case.
pub(super) struct Events {
    /// The HTTP requests, sorted by item and time.
    pub(super) requests: Vec<HttpRequest>,
    pub(super) recording: Recording,
}

/// A pass whose situation is known to have occurred. Only [`Events::prove`] creates one.
pub(super) struct Proof(CheckResult);

/// The outcomes of a case that ran and did not pass.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Failure {
    Defect(Consequence),
    /// A violation that no design of this class avoids, such as one after a lease has expired.
    Inherent(Consequence),
    Inconclusive,
}

/// An instance that no longer works after a check.
pub(super) struct Damage {
    pub(super) consequence: Consequence,
    /// These name the instance, and the cause if it is known.
    pub(super) messages: Vec<Message>,
}

/// The result of a check, or of one of its cases.
#[derive(Clone)]
pub(super) struct CheckResult {
    outcome: Outcome,
    /// That of a defect or an inherent limit.
    consequence: Option<Consequence>,
    /// Whether the failure recurred without the disturbance of its check.
    needs_no_fault: bool,
    /// The sentences of the report: usually the situation, what was observed, and its causes.
    pub(super) messages: Vec<Message>,
    timeline: Vec<Step>,
    /// The number of generated cases that were run, or 0 if the check generates none.
    pub(super) cases: u32,
    /// Whether the case has left an instance broken.
    has_damage: bool,
    /// The other defects that the check has shown, worst first. They have none of their own.
    further_defects: Vec<Self>,
}

impl Events {
    /// The number of requests that got this `reply`.
    pub(super) fn count(&self, reply: Reply) -> usize {
        self.requests.iter().filter(|request| request.outcome == reply).count()
    }

    /// A proof with these `messages`, if all the `evidence` was recorded. The two parts of each are
    /// the situation, and what the application did in it.
    pub(super) fn prove(&self, messages: [Message; 2], evidence: [Evidence; 2]) -> Option<Proof> {
        if !evidence.into_iter().all(|evidence| self.contains(evidence)) {
            return None;
        }
        let pass = CheckResult::new(Outcome::Pass, messages.into());
        Some(Proof(pass.with_timeline(&self.recording)))
    }

    /// A `failure` with these `messages`, and with the timeline of the case.
    pub(super) fn fail(&self, failure: Failure, messages: Vec<Message>) -> CheckResult {
        let (outcome, consequence) = match failure {
            Failure::Defect(consequence) => (Outcome::Defect, Some(consequence)),
            Failure::Inherent(consequence) => (Outcome::Inherent, Some(consequence)),
            Failure::Inconclusive => (Outcome::Inconclusive, None),
        };
        let result = CheckResult { consequence, ..CheckResult::new(outcome, messages) };
        result.with_timeline(&self.recording)
    }

    pub(super) fn contains(&self, evidence: Evidence) -> bool {
        match evidence {
            Evidence::Event(code) => self.recording.has_event(&[code]),
            Evidence::Rejection => self.recording.has_event(&REJECTIONS),
            Evidence::Reply(reply) => self.count(reply) > 0,
            Evidence::Overlap => {
                let mut by_item = self.requests.chunk_by(|one, next| one.item == next.item);
                by_item.any(|requests| overlap(requests.iter()))
            }
            Evidence::Rebuild => self.recording.sent.iter().any(|sent| sent.shape.topics.rebuild),
        }
    }
}

impl CheckResult {
    const fn new(outcome: Outcome, messages: Vec<Message>) -> Self {
        Self {
            outcome,
            consequence: None,
            needs_no_fault: false,
            messages,
            timeline: Vec::new(),
            cases: 0,
            has_damage: false,
            further_defects: Vec::new(),
        }
    }

    /// A pass if there is a `proof`, or else an inconclusive result that says what is `missing`.
    pub(super) fn pass_or(proof: Option<Proof>, missing: Code) -> Self {
        match proof {
            Some(Proof(pass)) => pass,
            None => Self::inconclusive(missing),
        }
    }

    pub(super) fn inconclusive(reason: impl Into<Message>) -> Self {
        Self::new(Outcome::Inconclusive, vec![reason.into()])
    }

    /// The result of a case whose request never sent the command that was to be disturbed.
    pub(super) fn step_not_reached() -> Self {
        Self::inconclusive(Code::StepNotReached)
    }

    pub(super) fn not_applicable(reason: impl Into<Message>) -> Self {
        Self::new(Outcome::NotApplicable, vec![reason.into()])
    }

    /// The worst of `results`, which keeps all their other defects. A pass therefore needs the proof
    /// of every case that can occur.
    pub(super) fn worst_of(results: impl IntoIterator<Item = Self>) -> Option<Self> {
        let mut ranked = results.into_iter().flat_map(Self::split).sorted_by_key(Self::rank);
        let worst = ranked.next()?;
        let further_defects = ranked.filter(|other| other.outcome == Outcome::Defect).collect();
        Some(Self { further_defects, ..worst })
    }

    /// This result alone, and then each of its further defects.
    fn split(mut self) -> Vec<Self> {
        let further_defects = std::mem::take(&mut self.further_defects);
        [self].into_iter().chain(further_defects).collect()
    }

    /// Orders the results of cases, with the one to report first.
    fn rank(&self) -> impl Ord + use<> {
        let by_outcome = OUTCOMES_WORST_FIRST.iter().position(|outcome| *outcome == self.outcome);

        // Among passes, one in which the rival was held off shows the most.
        let was_not_held_off =
            self.mentions(Code::RivalWrote) || self.mentions(Code::LockNotWanted);
        (by_outcome, Reverse(self.consequence), !self.has_damage, was_not_held_off)
    }

    pub(super) const fn outcome(&self) -> Outcome {
        self.outcome
    }

    pub(super) fn is_inherently_unsafe(&self) -> bool {
        self.outcome == Outcome::Inherent && self.consequence == Some(Consequence::Unsafe)
    }

    /// Whether this is a defect that another case could show to be worse.
    pub(super) fn is_mild_defect(&self) -> bool {
        self.outcome == Outcome::Defect && self.consequence < Some(Consequence::Unsafe)
    }

    /// Whether any of its defects mentions none of these `causes`.
    pub(super) fn has_defect_besides(&self, causes: &[Code]) -> bool {
        std::iter::once(self).chain(&self.further_defects).any(|result| {
            result.outcome == Outcome::Defect && !causes.iter().any(|cause| result.mentions(*cause))
        })
    }

    /// Whether one of the messages has this `code`.
    pub(super) fn mentions(&self, code: Code) -> bool {
        self.messages.iter().any(|message| message.code == code)
    }

    /// Appends `messages`.
    pub(super) fn with_messages(mut self, messages: impl IntoIterator<Item = Message>) -> Self {
        self.messages.extend(messages);
        self
    }

    /// Appends one of the `mistakes` that explain this failure, and then the existing `guard`. Each
    /// further mistake gets a defect of its own, so that a known one does not excuse it.
    pub(super) fn explained_by(self, mistakes: Vec<Message>, guard: Option<Message>) -> Self {
        let explained = mistakes
            .into_iter()
            .map(|mistake| self.clone().with_messages([mistake]).with_messages(guard.clone()));
        Self::worst_of(explained).unwrap_or_else(|| self.with_messages(guard))
    }

    /// Replaces the timeline by that of `recording`.
    pub(super) fn with_timeline(self, recording: &Recording) -> Self {
        Self { timeline: condensed(recording.steps.clone()), ..self }
    }

    /// Marks a failure that has recurred without the disturbance of its check.
    pub(super) fn without_fault(self) -> Self {
        Self { needs_no_fault: true, ..self }
    }

    /// Turns the result into a defect if the check has left any `damage` in the application. If it
    /// is one already, the damage is a further defect. A fault that was not injected gets no blame.
    pub(super) fn with_damage(self, damage: Option<Damage>) -> Self {
        let Some(Damage { consequence, messages }) = damage else { return self };
        if self.mentions(Code::NotDisturbed) {
            return self.with_messages(messages);
        }

        // Of a defect, only the situation also belongs to the damage.
        let is_defect = self.outcome == Outcome::Defect;
        let shared = if is_defect { 1 } else { self.messages.len() };
        let messages = self.messages.iter().take(shared).cloned().chain(messages).collect();
        let inherent = if is_defect { None } else { self.consequence };
        let broken = Self {
            consequence: inherent.max(Some(consequence)),
            needs_no_fault: self.needs_no_fault,
            timeline: self.timeline.clone(),
            has_damage: true,
            ..Self::new(Outcome::Defect, messages)
        };

        let cases = self.cases;
        Self { cases, ..Self::worst_of([broken, self]).expect("there are two results") }
    }

    /// The findings for `property`, one for each cause. Its check brings about `trigger`.
    pub(super) fn into_findings(
        self,
        label: &str,
        property: &str,
        trigger: Trigger,
    ) -> Vec<Finding> {
        // The cases of a check are counted once.
        let mut case_count = self.cases.try_into().ok();
        let mut reported = HashSet::new();
        let mut findings = Vec::new();

        for result in self.split() {
            let mut finding = result.into_finding(label, property, trigger);
            finding.cases = case_count.take();

            let cause = cause_of(&finding);
            if reported.insert(cause) {
                finding.set_cause(cause);
                findings.push(finding);
            }
        }
        findings
    }

    fn into_finding(self, label: &str, property: &str, trigger: Trigger) -> Finding {
        let trigger = if self.needs_no_fault { Trigger::NoFault } else { trigger };
        let rating = self.consequence.map(|consequence| Rating { consequence, trigger });

        let mut finding = Finding::rated(label, property, self.outcome, self.messages, rating);
        finding.timeline = self.timeline;
        finding
    }
}

#[cfg(test)]
impl Events {
    /// A case with these `requests`, and a timeline of these `events`.
    pub(super) fn recorded(requests: Vec<HttpRequest>, events: &[Code]) -> Self {
        let steps = events.iter().map(|code| Step::event(0, "A", (*code).into())).collect();
        Self { requests, recording: Recording { sent: Vec::new(), steps } }
    }
}

#[cfg(test)]
impl CheckResult {
    /// The outcome of each finding for `property`, or the consequence and the cause of a defect.
    pub(super) fn briefly(self, property: &str) -> Vec<String> {
        let brief = |finding: Finding| {
            let saved = serde_json::json!(finding);
            let fields = ["result", "consequence", "cause"].map(|key| saved[key].as_str());
            fields.into_iter().flatten().filter(|word| *word != "defect").join(" ")
        };
        self.into_findings("", property, Trigger::NoFault).into_iter().map(brief).collect()
    }
}
