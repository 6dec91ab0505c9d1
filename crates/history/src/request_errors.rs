//! Failed requests, counted by the reason that the server or the client library gave.

use std::cmp::Reverse;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::{Message, message, text};
use text::order::Order;

/// The error class of a transaction that a SQL store rejected because it conflicted with another.
pub const REJECTED_TRANSACTION: &str = "transaction-rejected";

/// Distinct reasons that are kept per kind of request.
const REASONS_MAX: usize = 16;

/// Stands for all reasons beyond the limit.
const OTHER: &str = "other reasons";

/// Failed requests by kind and reason.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RequestErrors(Vec<RequestError>);

/// Requests of one kind that failed for one reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RequestError {
    /// The kind of request: `acquire`, `release`, `renewal`, `node`, `retried`, `cleanup`,
    /// `subscription`, `topology`, `close` or `resource`.
    pub request: String,
    /// The error message, without credentials.
    pub reason: String,
    /// How many failed.
    pub count: u64,
}

impl RequestErrors {
    /// A reason for which `request` failed, if it did.
    pub fn reason(&self, request: &str) -> Option<&str> {
        Some(&self.0.iter().find(|it| it.request == request)?.reason)
    }

    /// Adds `count` failures of `request` with this `reason`.
    pub fn add(&mut self, request: &str, reason: &str, count: u64) {
        let same = |error: &&mut RequestError| error.request == request && error.reason == reason;
        if let Some(known) = self.0.iter_mut().find(same) {
            known.count = known.count.saturating_add(count);
        } else if reason != OTHER
            && self.0.iter().filter(|error| error.request == request).count() >= REASONS_MAX
        {
            self.add(request, OTHER, count);
        } else {
            self.0.push(RequestError { request: request.into(), reason: reason.into(), count });
        }
    }

    /// Adds all failures of `other`.
    pub fn merge(&mut self, other: &Self) {
        for error in &other.0 {
            self.add(&error.request, &error.reason, error.count);
        }
    }

    /// One entry per kind of request: all its failures, under its most frequent reason.
    pub fn by_request(&self) -> Vec<RequestError> {
        let mut errors = self.0.clone();
        errors.order_by_key(|error| {
            (error.request.clone(), error.reason == OTHER, Reverse(error.count))
        });

        let kinds = errors.chunk_by(|one, next| one.request == next.request);
        kinds
            .map(|kind| RequestError {
                count: kind.iter().map(|error| error.count).fold(0, u64::saturating_add),
                ..kind[0].clone()
            })
            .collect()
    }

    /// The most frequent reason. Background requests count only if no request of an operation
    /// failed.
    pub fn commonest(&self) -> Option<&str> {
        let commonest = self.0.iter().max_by_key(|error| {
            let of_operation = ["acquire", "release", "resource"].contains(&&*error.request);
            (of_operation, error.reason != OTHER, error.count)
        });
        Some(&commonest?.reason)
    }

    /// Appends the most frequent error to the message `what`, unless there is no error or `what`
    /// already quotes it.
    pub fn explain(&self, what: Message) -> Message {
        match self.commonest().filter(|error| !what.contains(error)) {
            Some(error) => message!("with-commonest-error", what, error),
            None => what,
        }
    }

    /// One line per kind of request.
    pub fn lines(&self) -> Vec<String> {
        let line = |RequestError { request, reason, count }| {
            text!("request-errors", request, count, why = reason)
        };
        self.by_request().into_iter().map(line).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_commonest_error_of_the_operations_is_quoted_once() {
        let mut errors = RequestErrors::default();
        assert_eq!(errors.explain("it failed".into()), "it failed");
        errors.add("node", "timeout", 90);
        errors.add("acquire", "BUSY", 2);
        errors.add("resource", "READONLY", 7);
        let explained = errors.explain("it failed".into());
        assert_eq!(explained, "it failed; most frequent error: READONLY");
        assert_eq!(errors.explain(explained.clone()), explained);
    }

    #[test]
    fn reasons_are_bounded_and_every_failure_is_counted() {
        let mut errors = RequestErrors::default();
        errors.add("node", "timeout", 2);
        (0..100).for_each(|number| errors.add("node", &number.to_string(), 1));
        errors.add("release", "NOPERM", 3);
        errors.merge(&errors.clone());
        assert_eq!(errors.0.len(), REASONS_MAX + 2);
        let expected =
            ["node errors: 204, most often: timeout", "release errors: 6, most often: NOPERM"];
        assert_eq!(errors.lines(), expected);
    }
}
