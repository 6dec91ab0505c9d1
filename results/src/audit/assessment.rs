//! Completes a finding with what follows from its evidence.

use crate::audit::advice::cause_of;
use crate::audit::impact::{Consequence, Trigger};
use crate::audit::message::Message;
use crate::audit::{Finding, Outcome};

impl Finding {
    /// A finding without a command or a timeline.
    pub fn new(strategy: &str, property: &str, result: Outcome, messages: Vec<Message>) -> Self {
        Self::rated(strategy, property, result, messages, None).assessed()
    }

    /// Fills in the consequence and the trigger of a defect or an inherent limit, unless they are
    /// set. The cause always follows from the evidence, so that the same rules name those of a
    /// baseline and of its candidate.
    pub(crate) fn assessed(mut self) -> Self {
        if matches!(self.result, Outcome::Defect | Outcome::Inherent) {
            self.consequence.get_or_insert_with(|| Consequence::of(&self.property, &self.messages));
            self.trigger.get_or_insert_with(|| Trigger::of(&self.property, &self.messages));
        }
        self.cause = cause_of(&self).map(|cause| cause.id().to_owned());
        self
    }
}
