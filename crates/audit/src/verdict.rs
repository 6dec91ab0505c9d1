//! The result of a script or a case.

use results::audit::advice::cause::Cause;
use results::audit::advice::cause_of;
use results::audit::failed_check::FailedCheck;
use results::audit::impact::{Consequence, Rating, Trigger};
use results::audit::property_id::PropertyId;
use results::audit::{Finding, Outcome};
use text::audit::{Code, Message};

use crate::rig::evidence::Evidence;

/// The verdicts of a script or a case; none for a pass without a note. The error is the verdict of a
/// precondition or a simpler case, which has kept it from being tested.
pub(super) type Ended = Result<Vec<Verdict>, Verdict>;

/// A result other than a pass without a note.
#[derive(Debug, Clone)]
pub(super) struct Verdict {
    pub(super) property: PropertyId,
    pub(super) outcome: Outcome,
    pub(super) messages: Vec<Message>,
    /// That of a defect or an inherent limit.
    pub(super) rating: Option<Rating>,
    /// That of a defect.
    pub(super) cause: Option<Cause>,
    /// The request that its case has disturbed.
    pub(super) request: Option<usize>,
    pub(super) evidence: Evidence,
}

impl Verdict {
    pub(super) fn new(property: PropertyId, outcome: Outcome, messages: Vec<Message>) -> Self {
        let evidence = Evidence::default();
        Self { property, outcome, messages, rating: None, cause: None, request: None, evidence }
    }

    /// Sets the cause that its evidence shows, for a lock on servers of this `product`.
    pub(super) fn name_cause(&mut self, product: Option<&str>) {
        let mut finding = self.clone().into_finding("");
        finding.product = product.map(str::to_owned);
        self.cause = cause_of(&finding);
    }

    fn rating_of_defect(&self) -> Option<Rating> {
        self.rating.filter(|_| self.outcome == Outcome::Defect)
    }

    /// The consequence for users of the lock, if this verdict is a defect.
    pub(super) fn consequence(&self) -> Option<Consequence> {
        self.rating_of_defect().map(|rating| rating.consequence)
    }

    /// This verdict as a failure of the check with this `name`.
    pub(super) fn of_check(&self, name: String) -> FailedCheck {
        let Some(Rating { consequence, .. }) = self.rating else {
            return FailedCheck::undecided(name);
        };
        let command = self.request.and_then(|_| self.evidence.command.clone());
        FailedCheck { name, consequence: Some(consequence), request: self.request, command }
    }

    pub(super) fn mentions(&self, code: Code) -> bool {
        self.messages.iter().any(|message| message.code == code)
    }

    /// Whether both are defects of one cause, and `other` fails no audit that this one passes.
    /// `ignored` are the triggers that do not fail.
    pub(super) fn covers(&self, other: &Self, ignored: &[Trigger]) -> bool {
        let (Some(own), Some(others)) = (self.rating_of_defect(), other.rating_of_defect()) else {
            return false;
        };
        let is_excused_alone = ignored.contains(&own.trigger) && !ignored.contains(&others.trigger);
        self.cause == other.cause && own.covers(others) && !is_excused_alone
    }

    /// Turns a defect that could not be confirmed into an inconclusive result.
    pub(super) fn seen_once(mut self) -> Self {
        self.messages.push(Code::SeenOnce.into());
        Self { outcome: Outcome::Inconclusive, rating: None, cause: None, ..self }
    }

    pub(super) fn into_finding(self, strategy: &str) -> Finding {
        let Self { property, outcome, messages, rating, cause, evidence, request: _ } = self;
        let mut finding = Finding::rated(strategy, property.name(), outcome, messages, rating);
        finding.set_cause(cause);
        finding.timeline = evidence.timeline;
        finding.holds = evidence.holds;
        finding
    }
}
