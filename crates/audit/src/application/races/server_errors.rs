//! Finds a request that fails with a server error only because another one ran at the same time.

use anyhow::Result;
use history::http::request::HttpRequest;
use text::audit::{Code, Message};

use crate::application::case::{Case, ServerError};
use crate::application::context::AuditContext;

/// How often the requests of a race are repeated one after another, because an application may
/// fail now and then for other reasons.
const ROUNDS: usize = 5;

/// An undeclared server error, with the race in which it occurred.
pub(super) struct RacedError {
    status: u16,
    /// The requests for its item, in the order in which they were sent.
    requests: Vec<HttpRequest>,
    /// The position of the failed one among them.
    position: usize,
    stock: u32,
}

impl RacedError {
    /// The first server error of `case` so far whose request `counts`.
    pub(super) fn first(case: &Case, counts: impl Fn(&HttpRequest) -> bool) -> Option<Self> {
        let requests = case.requests.borrow();
        let errors = case.server_errors.borrow();
        let &ServerError { index, status } =
            errors.iter().find(|error| counts(&requests[error.index]))?;

        let is_of_item = |request: &&HttpRequest| request.item == requests[index].item;
        Some(Self {
            status,
            requests: requests.iter().filter(is_of_item).copied().collect(),
            position: requests[..index].iter().filter(is_of_item).count(),
            stock: case.stock,
        })
    }

    /// Describes the error, unless the same requests also get one when they come one after another.
    /// The failed request may have lost its race, so it is also tried last.
    pub(super) async fn unless_sequential(
        &self,
        context: &AuditContext<'_>,
    ) -> Result<Option<Message>> {
        let mut failed_last = self.requests.clone();
        failed_last[self.position..].rotate_left(1);

        for requests in [&self.requests, &failed_last].repeat(ROUNDS) {
            let mut case = context.new_case(1, self.stock).await?;
            context.send_one_by_one(&mut case, requests).await?;
            if !case.server_errors.borrow().is_empty() {
                return Ok(None);
            }
        }
        Ok(Some(Code::ErrorOnlyInRace.with([self.status])))
    }
}
