//! Performs the operations of one agent thread: each sends a request, and records it in the
//! history.

use std::cell::Cell;
use std::time::Duration;

use history::event::Outcome;
use strategies::application::ceiling::Admission;
use strategies::clock::Moment;
use strategies::net::mask::Mask;

use super::briefing::Briefing;
use super::sender::{Answer, Prepared, Sender};
use super::tickets::Tickets;
use crate::op::Op;
use crate::session::Session;

/// How long a worker pauses after a request that could not be sent. Without the pause, a closed
/// loop would spin while an instance is down.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);

/// The state of one agent thread during a trial.
pub(super) struct Load {
    pub(super) briefing: Briefing,
    pub(super) sender: Sender,
    /// The admission that [`Self::pace`] obtained for the operation that is about to start.
    pub(super) admission: Cell<Option<Admission>>,
    /// Whether any call has steps.
    pub(super) has_steps: bool,
    /// Whether the workload has named `requests`, so that the history must say which one was sent.
    pub(super) has_named_calls: bool,
}

impl Load {
    /// Waits until the ceiling admits a request, and keeps the admission for the next operation.
    pub(super) async fn pace(&self) {
        self.admission.set(Some(self.sender.admit().await));
    }

    /// Sends the request that `tickets` chooses for `op`, after its steps.
    pub(super) async fn operate(
        &self,
        tickets: &Tickets,
        op: &Op,
        session: &mut Session,
    ) -> Outcome {
        let Self { briefing, sender, .. } = self;

        let mut paced = self.admission.take();
        if self.has_steps {
            // An admission reserves a connection, which could be the one that the steps need.
            paced = None;
        }

        let mut wanted = tickets.request_for(op, briefing);
        let item = briefing.first_item + u64::from(wanted.item);
        let mut prepared = sender.prepare(item, &briefing.users, &wanted).await;
        let admission = match paced {
            Some(admission) => admission,
            None => sender.admit().await,
        };
        let request = sender.request(item, &briefing.users, &wanted, &prepared);

        // Record the request before sending it: it may take effect even if this agent is killed.
        wanted.sent = Moment::now().0;
        session.record_request(op, &wanted);
        if self.has_named_calls {
            let lead_us = wanted.sent.saturating_sub(op.intended) / 1_000;
            wanted.lead_us = lead_us.try_into().unwrap_or(u32::MAX);
            wanted.ended_in_steps = prepared.stopped_at.is_some();
            session.record_detail(op, wanted.call_argument());
        }

        let mut answer = match prepared.stopped_at.take() {
            Some(step) => step.answer,
            None => sender.send(admission, &wanted, request).await,
        };

        if matches!(answer.outcome, Outcome::Error | Outcome::Unknown) {
            self.record_failure(&mut answer, &prepared, session);
        }
        if let Some(version) = answer.version {
            session.record_detail(op, version.get().into());
        }
        match answer.outcome {
            Outcome::Granted => session.count_successful_request(),
            Outcome::Error => session.work(RECONNECT_DELAY).await,
            _ => {}
        }
        answer.outcome
    }

    /// Records a description of the failed `answer`, without secrets.
    fn record_failure(&self, answer: &mut Answer, prepared: &Prepared, session: &mut Session) {
        answer.mask_body(&Mask::with_tokens(&[], prepared.tokens()));

        let mut description = self.sender.show(answer);
        if let Some(step) = &answer.failed_step {
            description = format!("{step}: {description}");
        }

        let status = answer.reply.as_ref().map(|reply| reply.status);
        session.record_failed_request(status, &description);
    }
}
