//! Completes a finding with what follows from its evidence.

use text::audit::Message;

use crate::audit::advice::cause::Cause;
use crate::audit::advice::cause_of;
use crate::audit::impact::{Consequence, Trigger};
use crate::audit::{Finding, Outcome};

impl Finding {
    /// A finding without a command or a timeline.
    pub fn new(strategy: &str, property: &str, result: Outcome, messages: Vec<Message>) -> Self {
        Self::rated(strategy, property, result, messages, None).with_rating()
    }

    /// Fills in the consequence, the trigger and the cause, as far as its check has not set them.
    pub(crate) fn assessed(self) -> Self {
        let mut finding = self.with_rating();
        if finding.cause.is_none() {
            finding.set_cause(cause_of(&finding));
        }
        finding
    }

    /// Sets the `cause` that a check has found.
    pub fn set_cause(&mut self, cause: Option<Cause>) {
        self.cause = cause.map(|cause| cause.id().to_owned());
    }

    fn with_rating(mut self) -> Self {
        if matches!(self.result, Outcome::Defect | Outcome::Inherent) {
            self.consequence.get_or_insert_with(|| Consequence::of(&self.property, &self.messages));
            self.trigger.get_or_insert_with(|| Trigger::of(&self.property, &self.messages));
        }
        self
    }
}
