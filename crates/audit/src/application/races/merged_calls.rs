//! Requests that the application takes for one.
//!
//! If a user fills one basket and checks it out twice, the application may carry out the checkout
//! once and still answer both requests as done. Counting both would falsely break an invariant on
//! the number of requests that were done.

use std::cell::RefCell;
use std::collections::HashSet;

use history::event::Outcome as Reply;
use itertools::Itertools as _;

use crate::application::case::{Case, Preparation};
use crate::application::context::AuditContext;

/// The calls that the application carries out only once after the same earlier steps, although it
/// answers a repeat as done.
#[derive(Default)]
pub(super) struct MergedCalls(RefCell<HashSet<u8>>);

impl MergedCalls {
    pub(super) fn insert(&self, call: u8) {
        self.0.borrow_mut().insert(call);
    }

    /// Discards the steps that were sent ahead for `case`, so that later requests send their own.
    /// Of the requests that shared those steps and are merged, only one still counts.
    pub(super) fn end_preparation(&self, context: &AuditContext<'_>, case: &mut Case) {
        let merged_calls = self.0.borrow();
        for Preparation { request: prepared, .. } in case.preparations.drain(..) {
            let copies = case.requests.get_mut().iter_mut().filter(|request| {
                merged_calls.contains(&request.call)
                    && (request.succeeded() || request.is_in_doubt())
                    && request.sent >= prepared.sent
                    && context.can_share_steps(request, &prepared)
            });

            let successes_first = copies.sorted_by_key(|copy| !copy.succeeded());
            for copy in successes_first.skip(1) {
                copy.outcome = Reply::Refused;
            }
        }
    }
}
