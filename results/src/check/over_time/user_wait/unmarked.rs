//! Links attempts whose history does not name their users.
//!
//! A retry stays in its instance and on its key. Without a back-off, it is scheduled a fixed pause
//! after the timeout, so the times link the two.

use std::collections::VecDeque;

use history::event::{Nanos, Outcome, flags};
use history::operation::Operation;
use history::paging::array::Paged;
use history::trial::TrialFacts;

use super::user::User;
use crate::check::over_time::terms::UserTerms;

/// An attempt that is a retry, or that one may follow.
#[derive(Clone, Copy)]
struct Attempt {
    /// The number of its instance or, under closed-loop load, of its worker.
    client: u32,
    key: u32,
    intended: Nanos,
    end: Nanos,
    outcome: Outcome,
    is_retry: bool,
}

/// The attempts to link.
pub(super) struct Unmarked<'a> {
    facts: &'a TrialFacts,
    terms: &'a UserTerms,
    attempts: Paged<Attempt>,
}

impl<'a> Unmarked<'a> {
    pub(super) fn new(facts: &'a TrialFacts, terms: &'a UserTerms) -> Self {
        Self { facts, terms, attempts: Paged::default() }
    }

    pub(super) fn add(&mut self, operation: &Operation) {
        let Operation { key, intended, finished: end, outcome, .. } = *operation;
        let is_retry = operation.flags & flags::RETRY != 0;
        let client = self.client(operation.op.worker());
        self.attempts.push(Attempt { client, key, intended, end, outcome, is_retry });
    }

    /// The client that makes the retries of the attempts of `worker`.
    fn client(&self, worker: u32) -> u32 {
        if !self.facts.open_load {
            return worker;
        }

        // An operation that never reached a worker is numbered by its instance, after all workers.
        let unstarted = worker.checked_sub(self.facts.workers);
        unstarted.unwrap_or_else(|| worker / self.facts.workers_per_instance())
    }

    /// Calls `each` for every user.
    pub(super) fn link(self, mut each: impl FnMut(User)) {
        let attempts = self.attempts.sorted_by_key(|it| (it.client, it.key, it.end));
        for alike in attempts.chunk_by(|one, next| one.client == next.client && one.key == next.key)
        {
            Self::follow(self.terms, alike, &mut each);
        }
    }

    /// Links the `attempts` of one client on one key, which are sorted by their end.
    fn follow(terms: &UserTerms, attempts: &[Attempt], each: &mut impl FnMut(User)) {
        // The users who timed out and may return, in the order of their timeouts.
        let mut pausing: VecDeque<User> = VecDeque::new();
        for attempt in attempts {
            let Attempt { intended, end, outcome, .. } = *attempt;
            let user = if attempt.is_retry {
                let timed_out_by = intended.saturating_sub(terms.retry_pause_ns);
                let later = pausing.partition_point(|user| user.end <= timed_out_by);

                // Clocks of load hosts can move a timeout to just after the time that it implies.
                let Some(earlier) = pausing.remove(later.saturating_sub(1)) else { continue };
                User { end, outcome, retries: earlier.retries + 1, ..earlier }
            } else {
                User { began: intended, end, outcome, retries: 0 }
            };

            if outcome == Outcome::Denied && user.retries < terms.retries {
                pausing.push_back(user);
            } else {
                each(user);
            }
        }

        // The load ended before these could try again.
        for user in pausing {
            each(user);
        }
    }
}
