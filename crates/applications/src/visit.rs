//! The requests with which one instance is probed.

use history::event::Outcome;
use history::http::record::HttpRecord;
use history::http::request::HttpRequest;
use text::message::text;

use crate::client::{AppClient, Response};

/// The number of users that one visit may use.
pub(super) const USERS: u64 = 6;

/// One attempt to probe one instance.
pub struct Visit<'a> {
    pub(super) client: &'a AppClient<'a>,
    pub(super) instance: u8,
    /// The index of the first of the visit's own users.
    pub(super) first_user: u64,
    pub(super) record: HttpRecord,
    /// The requests so far. They are shown if the probe fails.
    pub(super) asked: Vec<Response>,
    /// Lines that describe the stored data. They are shown if the probe fails.
    pub(super) stored: Vec<String>,
}

impl Visit<'_> {
    /// Sends a request as the visit's user with this `index`, and returns its outcome.
    pub(super) async fn send(&mut self, index: u64) -> Outcome {
        let user = self.client.briefing.users.number(self.first_user + index);
        let asked =
            self.client.ask(&self.record, HttpRequest::new(0, user, self.instance, 0)).await;
        let outcome = asked.request.outcome;
        self.asked.push(asked);
        outcome
    }

    /// Why the last reply does not have the `expected` outcome; `None` if there is no rule for
    /// that.
    pub(super) fn mismatch(&self, expected: Outcome) -> Option<String> {
        let option = self.client.workload.rule_for(expected)?;
        Some(match self.asked.last().map(|asked| &asked.answer) {
            Some(answer) if answer.reply.is_err() => text!("app-probe-no-reply"),
            Some(answer) if !answer.matched.is_empty() => {
                text!("app-probe-other-rule", option, names = answer.matched.join(", "))
            }
            _ => text!("app-probe-no-rule", option),
        })
    }
}
