//! Follows each user from their first attempt to the final answer.
//!
//! A history does not name the attempt that a retry repeats. But a retry stays in its instance and
//! on its key, and is scheduled a fixed pause after the timeout, so the times link the two.

use std::collections::VecDeque;

use crate::analysis::window::Window;
use crate::check::hdr_log;
use crate::check::over_time::terms::UserTerms;
use crate::history::event::{Nanos, Outcome, flags};
use crate::history::operation::Operation;
use crate::history::trial::TrialFacts;
use crate::metrics::latency::Latencies;
use crate::metrics::over_time::user_wait::UserWait;
use crate::paging::array::Paged;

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

/// A user, as far as their attempts are known.
#[derive(Clone, Copy)]
struct User {
    began: Nanos,
    end: Nanos,
    outcome: Outcome,
    retries: u32,
}

/// Accumulates the waits of users, one operation at a time.
pub(crate) struct UserWaitTally<'a> {
    facts: &'a TrialFacts,
    window: Window<'a>,
    terms: &'a UserTerms,
    attempts: Paged<Attempt>,
    /// Whether the trial has retries that its terms do not describe, as those of 0.4.0 and earlier.
    has_unknown_retries: bool,
    times: Latencies,
    counts: UserWait,
}

impl<'a> UserWaitTally<'a> {
    pub(crate) fn new(facts: &'a TrialFacts, window: Window<'a>, terms: &'a UserTerms) -> Self {
        Self {
            facts,
            window,
            terms,
            attempts: Paged::default(),
            has_unknown_retries: false,
            times: Latencies::new(),
            counts: UserWait::default(),
        }
    }

    #[inline]
    pub(crate) fn count(&mut self, operation: &Operation) {
        // A duplicate submission is no further user, and a killed client has none left to answer.
        if operation.flags & flags::DOUBLE != 0 || operation.finished == 0 {
            return;
        }

        let Operation { key, intended, finished: end, outcome, .. } = *operation;
        let is_retry = operation.flags & flags::RETRY != 0;
        if self.terms.retries > 0 && (is_retry || outcome == Outcome::Denied) {
            let client = self.client(operation.op.worker());
            self.attempts.push(Attempt { client, key, intended, end, outcome, is_retry });
        } else if is_retry {
            self.has_unknown_retries = true;
        } else {
            self.record(User { began: intended, end, outcome, retries: 0 });
        }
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

    #[inline]
    fn record(&mut self, user: User) {
        if !self.window.holds(user.began) {
            return;
        }

        let time = user.end.saturating_sub(user.began);
        self.times.record(time);
        self.counts.retried += u64::from(user.retries > 0);
        if user.outcome == Outcome::Cancelled {
            let shortest_us = self.counts.shortest_unanswered_us.unwrap_or(u64::MAX);
            self.counts.shortest_unanswered_us = Some(shortest_us.min(time / 1_000));
            self.counts.unanswered += 1;
        }
    }

    /// The waits of all users; `None` if there were none, or if their retries cannot be followed.
    pub(super) fn finish(mut self) -> Option<UserWait> {
        let attempts = std::mem::take(&mut self.attempts);
        let attempts = attempts.sorted_by_key(|it| (it.client, it.key, it.end));
        for alike in attempts.chunk_by(|one, next| one.client == next.client && one.key == next.key)
        {
            self.follow(alike);
        }

        if self.has_unknown_retries || self.times.count() == 0 {
            return None;
        }
        let histogram = hdr_log::encode(&self.times);
        Some(UserWait { time_us: self.times.percentiles(), histogram, ..self.counts })
    }

    /// Links the `attempts` of one client on one key, which are sorted by their end.
    fn follow(&mut self, attempts: &[Attempt]) {
        // The users who timed out and may return, in the order of their timeouts.
        let mut pausing: VecDeque<User> = VecDeque::new();
        for attempt in attempts {
            let Attempt { intended, end, outcome, .. } = *attempt;
            let user = if attempt.is_retry {
                let timed_out_by = intended.saturating_sub(self.terms.retry_pause_ns);
                let later = pausing.partition_point(|user| user.end <= timed_out_by);

                // Clocks of load hosts can move a timeout to just after the time that it implies.
                let Some(earlier) = pausing.remove(later.saturating_sub(1)) else { continue };
                User { end, outcome, retries: earlier.retries + 1, ..earlier }
            } else {
                User { began: intended, end, outcome, retries: 0 }
            };

            if outcome == Outcome::Denied && user.retries < self.terms.retries {
                pausing.push_back(user);
            } else {
                self.record(user);
            }
        }

        // The load ended before these could try again.
        for user in pausing {
            self.record(user);
        }
    }
}

/// Combines the waits of several trials; `None` if one of their histograms cannot be read.
pub(crate) fn merge(all: &[&UserWait]) -> Option<UserWait> {
    let mut times = Latencies::new();
    for wait in all {
        times.merge(&hdr_log::restore(wait.histogram.as_ref()?, &wait.time_us)?);
    }

    let sum =
        |count: fn(&UserWait) -> u64| all.iter().map(|it| count(it)).reduce(u64::saturating_add);
    Some(UserWait {
        time_us: times.percentiles(),
        retried: sum(|it| it.retried)?,
        unanswered: sum(|it| it.unanswered)?,
        shortest_unanswered_us: all.iter().filter_map(|it| it.shortest_unanswered_us).min(),
        histogram: None,
    })
}
