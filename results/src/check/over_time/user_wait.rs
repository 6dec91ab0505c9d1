//! Follows each user from their first attempt to the final answer.
//!
//! An attempt that is a retry, or that one is to follow, has a mark that names its user. Histories
//! without these marks have only fixed pauses, and `unmarked` links their attempts by time.

mod unmarked;
mod user;

use history::event::{Nanos, Outcome, flags};
use history::marks::user_mark::UserMark;
use history::operation::Operation;
use history::paging::array::Paged;
use history::trial::{AgentFacts, TrialFacts};

use self::unmarked::Unmarked;
use self::user::User;
use crate::analysis::window::Window;
use crate::check::hdr_log;
use crate::check::over_time::terms::UserTerms;
use crate::metrics::latency::Latencies;
use crate::metrics::over_time::crowd::CrowdAnswers;
use crate::metrics::over_time::retries::Retries;
use crate::metrics::over_time::rounded;
use crate::metrics::over_time::user_wait::UserWait;

/// An attempt that has a mark.
#[derive(Clone, Copy)]
struct Attempt {
    mark: UserMark,
    intended: Nanos,
    end: Nanos,
    outcome: Outcome,
    is_retry: bool,
}

/// What is known about the users of a trial.
#[derive(Default)]
pub(super) struct Users {
    pub(super) wait: Option<UserWait>,
    /// Their requests, if any retried. The effect of those is not filled in.
    pub(super) retries: Option<Retries>,
    pub(super) crowd: Option<CrowdAnswers>,
}

/// Accumulates the waits of users, one operation at a time.
pub(crate) struct UserWaitTally<'a> {
    facts: &'a TrialFacts,
    window: Window<'a>,
    terms: &'a UserTerms,
    marked: Paged<Attempt>,
    unmarked: Unmarked<'a>,
    /// Whether the trial has retries that its terms do not describe, as those of 0.4.0 and earlier.
    has_unknown_retries: bool,
    times: Latencies,
    counts: UserWait,
    retries: Retries,
    answers: CrowdAnswers,
}

impl<'a> UserWaitTally<'a> {
    pub(crate) fn new(facts: &'a TrialFacts, window: Window<'a>, terms: &'a UserTerms) -> Self {
        Self {
            facts,
            window,
            terms,
            marked: Paged::default(),
            unmarked: Unmarked::new(facts, terms),
            has_unknown_retries: false,
            times: Latencies::new(),
            counts: UserWait::default(),
            retries: Retries::default(),
            answers: CrowdAnswers::default(),
        }
    }

    #[inline]
    pub(crate) fn count(&mut self, operation: &Operation, mark: Option<UserMark>) {
        // A duplicate submission is no further user, and a killed client has none left to answer.
        if operation.flags & flags::DOUBLE != 0 || operation.finished == 0 {
            return;
        }

        // An operation that finds the queue full reaches no worker, and ends when it is dispatched.
        if operation.op.worker() >= self.facts.workers && operation.taken == operation.released {
            self.answers.dropped += 1;
        }

        let Operation { intended, finished: end, outcome, .. } = *operation;
        let is_retry = operation.flags & flags::RETRY != 0;
        if let Some(mark) = mark {
            self.marked.push(Attempt { mark, intended, end, outcome, is_retry });
        } else if self.terms.retries > 0 && (is_retry || outcome == Outcome::Denied) {
            self.unmarked.add(operation);
        } else if is_retry {
            self.has_unknown_retries = true;
        } else {
            self.record(User { began: intended, end, outcome, retries: 0 });
        }
    }

    #[inline]
    fn record(&mut self, user: User) {
        if !self.window.counts(user.began, user.end, self.facts.open_load) {
            return;
        }

        let time = user.end.saturating_sub(user.began);
        self.times.record(time);
        self.counts.retried += u64::from(user.retries > 0);

        let requests = user.retries.saturating_add(1);
        self.retries.requests += u64::from(requests);
        self.retries.most_per_user = self.retries.most_per_user.max(requests);

        let answers = &mut self.answers;
        match user.outcome {
            Outcome::Granted => answers.succeeded += 1,
            Outcome::Refused => answers.rejected += 1,
            Outcome::Denied => answers.timed_out += 1,
            Outcome::Error | Outcome::Unknown => answers.failed += 1,
            Outcome::Cancelled => {
                let shortest_us = self.counts.shortest_unanswered_us.unwrap_or(u64::MAX);
                self.counts.shortest_unanswered_us = Some(shortest_us.min(time / 1_000));
                self.counts.unanswered += 1;
                return;
            }
        }

        let answered_us = user.end.saturating_sub(self.window.start) / 1_000;
        answers.last_answer_us = answers.last_answer_us.max(answered_us);
    }

    /// Records the user of `attempts`, which are in order.
    fn follow(&mut self, attempts: &[Attempt]) {
        let Some(first) = attempts.first().filter(|first| !first.is_retry) else { return };
        let Some(last) = attempts.last() else { return };

        // If a retry is missing, the load ended before the user could try again.
        let outcome = if last.mark.will_retry { Outcome::Cancelled } else { last.outcome };
        let retries = u32::try_from(attempts.len() - 1).unwrap_or(u32::MAX);
        self.record(User { began: first.intended, end: last.end, outcome, retries });
    }

    /// The users of the trial. Nothing is known of them if their retries cannot be followed.
    pub(super) fn finish(mut self) -> Users {
        let marked = std::mem::take(&mut self.marked);
        let marked = marked.sorted_by_key(|it| (it.mark.user, it.is_retry, it.intended));
        for attempts in marked.chunk_by(|one, next| one.mark.user == next.mark.user) {
            self.follow(attempts);
        }

        let unmarked = std::mem::replace(&mut self.unmarked, Unmarked::new(self.facts, self.terms));
        unmarked.link(|user| self.record(user));
        if self.has_unknown_retries {
            return Users::default();
        }

        let crowd = self.terms.crowd.map(|users| self.crowd(users));
        let users = self.times.count();
        if users == 0 {
            return Users { crowd, ..Users::default() };
        }

        let mean_per_user = rounded(self.retries.requests as f64 / users as f64);
        let retries =
            (self.counts.retried > 0).then_some(Retries { mean_per_user, ..self.retries });
        let histogram = hdr_log::encode(&self.times);
        let wait = UserWait { time_us: self.times.percentiles(), histogram, ..self.counts };
        Users { wait: Some(wait), retries, crowd }
    }

    /// The answers of a crowd of `users`, of whom some may be in no history.
    fn crowd(&self, users: u64) -> CrowdAnswers {
        let CrowdAnswers { succeeded, rejected, timed_out, failed, .. } = self.answers;
        CrowdAnswers {
            trial: self.facts.trial,
            users,
            unanswered: users.saturating_sub(succeeded + rejected + timed_out + failed),
            lost_client: self.facts.agents.iter().any(AgentFacts::gone),
            ..self.answers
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
