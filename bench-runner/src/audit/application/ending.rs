//! The result of a check. The only way to a pass is a [`Proof`].

use results::audit::message::{Code, Message};
use results::audit::timeline::{Step, condensed};
use results::audit::{Finding, Outcome};
use results::history::event::Outcome as Reply;
use results::internal::audit::Consequence;
use results::internal::http::{HttpRequest, overlap};

use crate::application::wire::Recording;

/// Something that must have happened for a case to test its property.
#[derive(Clone, Copy)]
pub(super) enum Need {
    /// A fault or an observation in the timeline.
    Event(Code),
    Reply(Reply),
    /// Requests for one item on two instances at once.
    Overlap,
    Rebuild,
}

/// What happened in a case.
pub(super) struct Events {
    /// Sorted by item and time.
    pub(super) requests: Vec<HttpRequest>,
    pub(super) recording: Recording,
}

/// A situation, with the events which show that it occurred.
pub(super) struct Proof(Ending);

/// The results of a case that did not pass.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Failure {
    Defect,
    Inherent,
    Inconclusive,
}

#[derive(Clone)]
pub(super) struct Ending {
    outcome: Outcome,
    pub(super) messages: Vec<Message>,
    timeline: Vec<Step>,
    /// How many generated cases led to it.
    pub(super) cases: u32,
}

impl Events {
    /// The requests with this `reply`.
    pub(super) fn count(&self, reply: Reply) -> usize {
        self.requests.iter().filter(|request| request.outcome == reply).count()
    }

    fn show(&self, need: Need) -> bool {
        match need {
            Need::Event(code) => self
                .recording
                .steps
                .iter()
                .flat_map(|step| &step.message)
                .any(|message| message.code == code),
            Need::Reply(reply) => self.count(reply) > 0,
            Need::Overlap => self
                .requests
                .chunk_by(|one, next| one.item == next.item)
                .any(|item| overlap(item.iter())),
            Need::Rebuild => self.recording.sent.iter().any(|sent| sent.shape.topics.rebuild),
        }
    }

    /// The proof of a situation, and of what the application did in it: a sentence and a need for each.
    pub(super) fn prove(&self, sentences: [Message; 2], needs: [Need; 2]) -> Option<Proof> {
        needs.into_iter().all(|need| self.show(need)).then(|| {
            Proof(Ending::new(Outcome::Pass, sentences.into()).with_timeline(&self.recording))
        })
    }

    pub(super) fn fail(&self, failure: Failure, messages: Vec<Message>) -> Ending {
        let outcome = match failure {
            Failure::Defect => Outcome::Defect,
            Failure::Inherent => Outcome::Inherent,
            Failure::Inconclusive => Outcome::Inconclusive,
        };
        Ending::new(outcome, messages).with_timeline(&self.recording)
    }
}

impl Ending {
    const fn new(outcome: Outcome, messages: Vec<Message>) -> Self {
        Self { outcome, messages, timeline: Vec::new(), cases: 0 }
    }

    /// A pass, or without a `proof` the sentence that says what is `missing`.
    pub(super) fn pass_or(proof: Option<Proof>, missing: Code) -> Self {
        proof.map_or_else(|| Self::inconclusive(missing), |Proof(pass)| pass)
    }

    pub(super) fn inconclusive(reason: impl Into<Message>) -> Self {
        Self::new(Outcome::Inconclusive, vec![reason.into()])
    }

    pub(super) fn unreached() -> Self {
        Self::inconclusive(Code::StepNotReached)
    }

    pub(super) fn not_applicable(reason: impl Into<Message>) -> Self {
        Self::new(Outcome::NotApplicable, vec![reason.into()])
    }

    pub(super) const fn outcome(&self) -> Outcome {
        self.outcome
    }

    /// Whether it is a defect that another case could show to be worse.
    pub(super) fn is_mild_defect(&self) -> bool {
        self.consequence().is_some_and(|consequence| consequence < Consequence::Unsafe)
    }

    pub(super) fn consequence(&self) -> Option<Consequence> {
        (self.outcome == Outcome::Defect).then(|| Consequence::of("", &self.messages))
    }

    pub(super) fn says(&self, codes: &[Code]) -> bool {
        self.messages.iter().any(|message| codes.contains(&message.code))
    }

    /// With these further sentences.
    pub(super) fn and(mut self, messages: impl IntoIterator<Item = Message>) -> Self {
        self.messages.extend(messages);
        self
    }

    pub(super) fn with_timeline(self, recording: &Recording) -> Self {
        Self { timeline: condensed(recording.steps.clone()), ..self }
    }

    /// A defect, if the check has left this `damage` in the application.
    pub(super) fn with_damage(mut self, damage: Vec<Message>) -> Self {
        if !damage.is_empty() {
            self.outcome = Outcome::Defect;
            self.messages.extend(damage);
        }
        self
    }

    pub(super) fn into_finding(self, label: &str, property: &str) -> Finding {
        let mut finding = Finding::new(label, property, self.outcome, self.messages);
        (finding.timeline, finding.cases) = (self.timeline, self.cases.try_into().ok());
        finding
    }
}
