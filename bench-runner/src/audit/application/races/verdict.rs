//! Decides the result of a generated case.

use anyhow::Result;
use results::audit::message::{Code, Message};
use results::internal::audit::Consequence;
use results::internal::audit::PropertyId;
use results::internal::http::Anomaly;

use crate::audit::application::check_result::{CheckResult, Damage, Events, Evidence, Failure};
use crate::audit::application::health::find_pending_entry;
use crate::audit::application::profile::Pairing;
use crate::audit::application::races::cases::Disturbance;
use crate::audit::application::races::causes::{existing_guard, explain};
use crate::audit::application::races::context::RaceContext;
use crate::audit::application::races::follow_up::Blockage;
use crate::audit::application::races::observation::{Observation, Occurrence};
use crate::audit::application::races::server_errors::RacedError;
use crate::audit::application::races::violations::{
    Violation, find_imbalance, find_violation, reproduce_without_race,
};

/// What a case has left behind.
pub(super) struct Aftermath {
    pub(super) events: Events,
    pub(super) damage: Option<Damage>,
    pub(super) blockage: Option<Blockage>,
}

impl RaceContext<'_, '_> {
    /// Judges the finished case. The first of these decides: a broken instance, a violation, a
    /// blocked item, data that does not add up, a server error, and whether the situation occurred
    /// at all.
    pub(super) async fn judge(
        &self,
        observation: Observation,
        aftermath: Aftermath,
        server_error: Option<RacedError>,
    ) -> Result<CheckResult> {
        let Aftermath { events, damage, blockage } = aftermath;

        // If a failed write is confirmed, its unit is sold again. That oversell is only the result.
        let is_error = self.spec.disturbance == Disturbance::ErrorReply;
        let violation = find_violation(self.case, &events, is_error.then_some(Anomaly::LostOrder));

        if damage.is_some() {
            // Without a violation, the damage alone decides the result.
            let result = match violation {
                Some(it) => {
                    self.fail(&events, Failure::Defect(Consequence::Unsafe), [it.description])
                }
                None => self.fail(&events, Failure::Inconclusive, []),
            };
            return Ok(result.with_damage(damage));
        }

        let pending_entry = find_pending_entry(self.audit, self.spec.profile).await?;
        if pending_entry.is_some() {
            self.audit.needs_restore.set(true);
        }

        if let Some(violation) = violation {
            return self.judge_violation(&events, violation, observation, pending_entry).await;
        }
        if let Some(Blockage { failure, messages }) = blockage {
            return Ok(self.fail(&events, failure, messages).with_messages(pending_entry));
        }
        if let Some(imbalance) = find_imbalance(self.case, &events) {
            // After a lost reply, every request of a sale is already allowed one order. An order
            // that is still unexplained means that one request has stored several.
            let is_defect = self.spec.disturbance == Disturbance::LostReply
                && self.spec.profile.pairing.is_none()
                && self.case.record.error.is_none();
            let failure = if is_defect {
                Failure::Defect(Consequence::Unsafe)
            } else {
                Failure::Inconclusive
            };
            return Ok(self.fail(&events, failure, [imbalance]));
        }
        if let Some(error) = server_error
            && let Some(description) = error.unless_sequential(self.audit).await?
        {
            return Ok(self.fail(&events, Failure::Defect(Consequence::Contract), [description]));
        }
        Ok(self.judge_occurrence(&events, observation.occurrence))
    }

    async fn judge_violation(
        &self,
        events: &Events,
        violation: Violation,
        observation: Observation,
        pending_entry: Option<Message>,
    ) -> Result<CheckResult> {
        let Violation { anomaly, description } = violation;
        let profile = self.spec.profile;
        let is_fault = self.spec.disturbance.is_fault();

        if let Some(defect) = reproduce_without_race(self.audit, anomaly, events).await? {
            if !is_fault {
                return Ok(defect);
            }
            // The fault is not to blame, so the defect is left to a check that injects none.
            let premise = match anomaly {
                Some(Anomaly::DuplicateOrder) => PropertyId::RaceSameBuyer,
                _ => PropertyId::RaceInterleaved,
            };
            return Ok(CheckResult::inconclusive(Code::DependsOn.with([premise])));
        }

        let observed_cause =
            if anomaly == Some(Anomaly::LostOrder) { pending_entry } else { observation.cause };
        let causes = match observed_cause {
            Some(cause) => vec![cause],
            // The traces are of undisturbed requests, so they cannot explain what a fault does.
            None if is_fault => Vec::new(),
            None => explain(profile, anomaly),
        };

        if causes.is_empty() && observation.may_have_overrun {
            let messages = [description, Code::LeaseMayHaveEnded.into()];
            return Ok(self.fail(events, Failure::Inconclusive, messages));
        }
        let result = self.fail(events, Failure::Defect(Consequence::Unsafe), [description]);
        Ok(result.with_messages(causes).with_messages(existing_guard(profile, anomaly)))
    }

    /// The result of a case in which nothing went wrong.
    fn judge_occurrence(&self, events: &Events, occurrence: Occurrence) -> CheckResult {
        match occurrence {
            Occurrence::Missed(reason) => {
                CheckResult::inconclusive(reason).with_timeline(&events.recording)
            }
            Occurrence::Impossible(reason) => CheckResult::not_applicable(reason),
            Occurrence::Occurred(reaction) => {
                let evidence =
                    [self.evidence_of_disturbance(events), Evidence::Event(reaction.code)];
                let proof = events.prove([self.spec.situation(), reaction], evidence);
                CheckResult::pass_or(proof, Code::StepNotReached).with_messages(self.pairing())
            }
        }
    }

    /// What the timeline must have if the case was disturbed.
    fn evidence_of_disturbance(&self, events: &Events) -> Evidence {
        // A COMMIT fails by the loss of its connection, instead of by an error reply.
        let lost = Evidence::Event(Code::RequestLost);
        if self.spec.disturbance == Disturbance::ErrorReply && events.contains(lost) {
            return lost;
        }
        Evidence::Event(self.spec.disturbance.event())
    }

    /// A `failure` with the description of the case and these `messages`. Like a pass, a defect
    /// needs proof of its disturbance. If the case revokes the lock, it is reported as inherent.
    fn fail(
        &self,
        events: &Events,
        failure: Failure,
        messages: impl IntoIterator<Item = Message>,
    ) -> CheckResult {
        let is_disturbed = events.contains(self.evidence_of_disturbance(events));
        let failure = match failure {
            _ if !is_disturbed => Failure::Inconclusive,
            Failure::Defect(consequence) if self.spec.disturbance.revokes_lock() => {
                Failure::Inherent(consequence)
            }
            other => other,
        };

        events
            .fail(failure, vec![self.spec.situation()])
            .with_messages(self.pairing())
            .with_messages(messages)
            .with_messages((!is_disturbed).then(|| Code::NotDisturbed.into()))
    }

    fn pairing(&self) -> Option<Message> {
        self.spec.profile.pairing.as_ref().map(Pairing::description)
    }
}
