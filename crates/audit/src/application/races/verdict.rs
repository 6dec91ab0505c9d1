//! Decides the result of a generated case from what was recorded of it.

use results::audit::impact::Consequence;
use results::audit::property_id::PropertyId;
use results::http::balance::Anomaly;
use text::audit::{Code, Message};

use crate::application::check_result::{CheckResult, Events, Evidence, Failure};
use crate::application::profile::Pairing;
use crate::application::races::aftermath::Aftermath;
use crate::application::races::cases::{CaseSpec, Disturbance};
use crate::application::races::causes::{existing_guard, explain};
use crate::application::races::follow_up::Blockage;
use crate::application::races::observation::{Observation, Occurrence};
use crate::application::races::violations::{Violation, find_imbalance};

impl CaseSpec<'_> {
    /// Judges the finished case. The first of these decides: a broken instance, a violation, a
    /// blocked item, data that does not add up, a server error, and whether the situation occurred
    /// at all.
    pub(super) fn judge(&self, observation: Observation, mut aftermath: Aftermath) -> CheckResult {
        if let Some(mut damage) = aftermath.damage {
            let description = aftermath.violation.map(|violation| violation.description);
            if description.is_some() {
                damage.consequence = Consequence::Unsafe;
            }
            let undecided = self.fail(&aftermath.events, Failure::Inconclusive, description);
            return undecided.with_damage(Some(damage));
        }
        if let Some(violation) = aftermath.violation.take() {
            return self.judge_violation(violation, observation, aftermath);
        }

        let Aftermath { record, events, blockage, pending_entry, raced_error, .. } = aftermath;
        if let Some(Blockage { failure, messages }) = blockage {
            return self.fail(&events, failure, messages).with_messages(pending_entry);
        }
        if let Some(imbalance) = find_imbalance(&record, &events) {
            // After a lost reply, every request of a sale is already allowed one order. An order
            // that is still unexplained means that one request has stored several.
            let is_defect = self.disturbance == Disturbance::LostReply
                && self.profile.pairing.is_none()
                && record.error.is_none();
            let failure = if is_defect {
                Failure::Defect(Consequence::Unsafe)
            } else {
                Failure::Inconclusive
            };
            return self.fail(&events, failure, [imbalance]);
        }
        if let Some(description) = raced_error {
            return self.fail(&events, Failure::Defect(Consequence::Contract), [description]);
        }
        self.judge_occurrence(&events, observation.occurrence)
    }

    fn judge_violation(
        &self,
        violation: Violation,
        observation: Observation,
        aftermath: Aftermath,
    ) -> CheckResult {
        let Violation { anomaly, description } = violation;
        let Aftermath { events, pending_entry, sequential_defect, .. } = aftermath;
        let is_fault = self.disturbance.is_fault();

        if let Some(defect) = sequential_defect {
            if !is_fault {
                return defect;
            }
            // The fault is not to blame, so the defect is left to a check that injects none.
            let premise = match anomaly {
                Some(Anomaly::DuplicateOrder) => PropertyId::RaceSameBuyer,
                _ => PropertyId::RaceInterleaved,
            };
            return CheckResult::inconclusive(Code::DependsOn.with([premise]));
        }

        let observed_cause =
            if anomaly == Some(Anomaly::LostOrder) { pending_entry } else { observation.cause };
        let causes = match observed_cause {
            Some(cause) => vec![cause],
            // The traces are of undisturbed requests, so they cannot explain what a fault does.
            None if is_fault => Vec::new(),
            None => explain(self.profile, anomaly),
        };

        if causes.is_empty() && observation.may_have_overrun {
            let messages = [description, Code::LeaseMayHaveEnded.into()];
            return self.fail(&events, Failure::Inconclusive, messages);
        }
        self.fail(&events, Failure::Defect(Consequence::Unsafe), [description])
            .explained_by(causes, existing_guard(self.profile, anomaly))
    }

    /// The result of a case in which nothing went wrong.
    fn judge_occurrence(&self, events: &Events, occurrence: Occurrence) -> CheckResult {
        match occurrence {
            Occurrence::Missed(reason) => {
                CheckResult::inconclusive(reason).with_timeline(&events.recording)
            }
            Occurrence::Impossible(reason) => CheckResult::not_applicable(reason),
            Occurrence::Occurred(reaction) => {
                let evidence = [self.evidence_of_disturbance(), Evidence::Event(reaction.code)];
                let proof = events.prove([self.situation(), reaction], evidence);
                CheckResult::pass_or(proof, Code::StepNotReached).with_messages(self.pairing())
            }
        }
    }

    /// What the timeline must have if the case was disturbed.
    const fn evidence_of_disturbance(&self) -> Evidence {
        match self.disturbance {
            Disturbance::ErrorReply => Evidence::Rejection,
            other => Evidence::Event(other.event()),
        }
    }

    /// A `failure` with the description of the case and these `messages`. Like a pass, a defect
    /// needs proof of its disturbance. If the case revokes the lock, it is reported as inherent.
    fn fail(
        &self,
        events: &Events,
        failure: Failure,
        messages: impl IntoIterator<Item = Message>,
    ) -> CheckResult {
        let is_disturbed = events.contains(self.evidence_of_disturbance());
        let failure = match failure {
            _ if !is_disturbed => Failure::Inconclusive,
            Failure::Defect(consequence) if self.disturbance.revokes_lock() => {
                Failure::Inherent(consequence)
            }
            other => other,
        };

        events
            .fail(failure, vec![self.situation()])
            .with_messages(self.pairing())
            .with_messages(messages)
            .with_messages((!is_disturbed).then(|| Code::NotDisturbed.into()))
    }

    fn pairing(&self) -> Option<Message> {
        self.profile.pairing.as_ref().map(Pairing::description)
    }
}

#[cfg(test)]
mod tests;
