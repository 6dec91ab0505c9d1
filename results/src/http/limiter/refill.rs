//! Estimates how a quota comes back, from users who keep asking one request after another.
//!
//! Each user sends one request, pauses for a part of a window, and only then uses up the quota. That
//! tells a window which begins with the first request from one that slides.

use std::time::Duration;

use itertools::Itertools as _;

use crate::history::event::{Nanos, Outcome};
use crate::http::request::HttpRequest;
use crate::text::duration::rounded;
use crate::text::message::text;

/// How far an expiry may be from the time that it was set for.
const JITTER: Nanos = 10_000_000;

/// When the steps of a refill come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Edges {
    /// At whole periods after a user's first request.
    FirstRequest,
    /// At whole periods of Unix time.
    Clock,
    /// At other times, which all users share.
    Common,
    /// At other times for each user.
    Own,
    /// The replies were too slow to tell.
    Unknown,
}

/// What followed after a user was limited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "each variant describes its fields")]
pub enum Refill {
    /// No admission `within` the time that was observed.
    Never { within: Nanos },
    /// One batch of this `count`, so long `after` the first request.
    Once { count: usize, after: Nanos },
    /// Each admission came back so long `after` it.
    Sliding { after: Nanos },
    /// Single admissions `every` so often, perhaps `after_pause`.
    Gradual { every: Nanos, after_pause: bool },
    /// This `count` at once, `every` so often, at these `edges`.
    Steps { count: usize, every: Nanos, edges: Edges },
}

/// An instant that is known only within an `error` to both sides.
#[derive(Clone, Copy)]
struct Instant {
    at: Nanos,
    error: Nanos,
}

impl Instant {
    const fn between(first: &HttpRequest, last: &HttpRequest) -> Self {
        Self { at: first.sent.midpoint(last.ended), error: (last.ended - first.sent) / 2 + JITTER }
    }

    /// Whether it can be a whole number of `period`s from `other`.
    fn is_in_phase(self, other: Self, period: Nanos) -> bool {
        let offset = self.at.abs_diff(other.at) % period;
        offset.min(period - offset) <= self.error + other.error
    }

    /// The time since `earlier`, divided by `parts`. It is the `expected` one if the errors allow that.
    fn period(self, earlier: Self, parts: usize, expected: Nanos) -> Nanos {
        let [period, error] =
            [self.at - earlier.at, self.error + earlier.error].map(|all| all / parts as u64);
        let seconds = (period + 500_000_000) / 1_000_000_000 * 1_000_000_000;
        [expected, seconds]
            .into_iter()
            .find(|round| *round > 0 && round.abs_diff(period) <= error)
            .unwrap_or(period.max(1))
    }
}

/// Admissions in a row, after limited requests.
struct Batch {
    start: Instant,
    count: usize,
    limited: usize,
}

/// The requests of a user who was limited.
struct Watched {
    /// Their first two requests.
    opening: [Instant; 2],
    /// The admissions before they were limited.
    at_first: usize,
    limited_at: Nanos,
    ended: Nanos,
    batches: Vec<Batch>,
}

impl Watched {
    fn new(requests: &[HttpRequest]) -> Option<Self> {
        let rest =
            &requests[requests.iter().position(|request| request.outcome == Outcome::Refused)?..];
        let runs = rest.chunk_by(|one, next| one.succeeded() == next.succeeded());
        let batches = runs.tuples().map(|(limited, admitted)| Batch {
            start: Instant::between(&limited[limited.len() - 1], &admitted[0]),
            count: admitted.len(),
            limited: limited.len(),
        });
        Some(Self {
            opening: requests
                .first_chunk()?
                .each_ref()
                .map(|request| Instant::between(request, request)),
            at_first: requests.len() - rest.len(),
            limited_at: rest[0].ended,
            ended: rest.last()?.ended,
            batches: batches.collect(),
        })
    }

    /// The time after which its first two requests came back, if that is the same.
    fn slides_by(&self, window: Nanos) -> Option<Nanos> {
        let [one, next] = self.batches.first_chunk()?;
        let after = one.start.period(self.opening[0], 1, window);
        let due = Instant { at: self.opening[1].at + after, ..one.start };
        (one.count == 1
            && next.limited > 2
            && self.at_first > 1
            && next.start.is_in_phase(due, Nanos::MAX))
        .then_some(after)
    }
}

fn edges(all: &[Watched], every: Nanos, unix_offset: Nanos) -> Edges {
    let steps =
        || all.iter().filter_map(|user| user.batches.first().map(|batch| (user, batch.start)));
    let full = Instant { at: every - unix_offset % every, error: 0 };
    let follows_user = steps().all(|(user, step)| step.is_in_phase(user.opening[0], every));
    let is_common = steps()
        .map(|(_, step)| step)
        .tuple_combinations()
        .all(|(one, other)| one.is_in_phase(other, every));
    match (follows_user, is_common) {
        (true, true) => Edges::Unknown,
        (true, false) => Edges::FirstRequest,
        (false, true) if steps().all(|(_, step)| step.is_in_phase(full, every)) => Edges::Clock,
        (false, true) => Edges::Common,
        (false, false) => Edges::Own,
    }
}

impl Refill {
    /// That of these `users`; `None` if none was limited. A figure that may be the declared `limit` in
    /// each `window` is given as that. `unix_offset` turns their times into Unix time.
    pub fn of<'a>(
        users: impl Iterator<Item = &'a [HttpRequest]>,
        limit: u32,
        window: Nanos,
        unix_offset: Nanos,
    ) -> Option<Self> {
        let all = users.filter_map(Watched::new).collect_vec();
        let user = all.iter().max_by_key(|user| user.batches.len())?;
        let (first, rest, last) = match &user.batches[..] {
            [] => return Some(Self::Never { within: user.ended - user.limited_at }),
            [only] => {
                return Some(Self::Once {
                    count: only.count,
                    after: only.start.period(user.opening[0], 1, window),
                });
            }
            [first, .., last] => (first, &user.batches[1..], last),
        };
        if let Some(after) = all.iter().map(|user| user.slides_by(window)).min().flatten() {
            return Some(Self::Sliding { after });
        }
        let median = |of: fn(&Batch) -> usize| rest.iter().map(of).sorted().nth(rest.len() / 2);
        let count = median(|batch| batch.count)?;
        // A quota that has grown at almost every look grows faster than it is asked for.
        if count > 1 && median(|batch| batch.limited)? > 2 {
            let every = last.start.period(first.start, rest.len(), window);
            return Some(Self::Steps { count, every, edges: edges(&all, every, unix_offset) });
        }
        let every = last.start.period(
            first.start,
            rest.iter().map(|batch| batch.count).sum(),
            window / u64::from(limit),
        );
        let has_paused = |user: &Watched| {
            user.batches.first().is_some_and(|batch| {
                batch.start.at > user.limited_at + batch.start.error + 2 * every
            })
        };
        Some(Self::Gradual { every, after_pause: all.iter().any(has_paused) })
    }

    /// What follows "20 at once," in a sentence.
    pub fn describe(self) -> String {
        let shown = |time| rounded(Duration::from_nanos(time));
        match self {
            Self::Never { within } => text!("limit-refill-never", count_time = shown(within)),
            Self::Once { count, after } => {
                text!("limit-refill-once", count, count_time = shown(after))
            }
            Self::Sliding { after } => text!("limit-refill-sliding", count_time = shown(after)),
            Self::Gradual { every, after_pause: false } => {
                text!("limit-refill-gradual", count_time = shown(every))
            }
            Self::Gradual { every, .. } => {
                text!("limit-refill-weighted", count_time = shown(every))
            }
            Self::Steps { count, every, edges } => {
                let count_time = shown(every);
                match edges {
                    Edges::FirstRequest => text!("limit-steps-from-first", count, count_time),
                    Edges::Clock if every == 1_000_000_000 => {
                        text!("limit-steps-each-second", count)
                    }
                    Edges::Clock => text!("limit-steps-by-clock", count, count_time),
                    Edges::Common => text!("limit-steps-common", count, count_time),
                    Edges::Own => text!("limit-steps-own", count, count_time),
                    Edges::Unknown => text!("limit-steps", count, count_time),
                }
            }
        }
    }
}
