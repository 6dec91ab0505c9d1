//! Estimates how a quota refills, from users who keep sending one request after another.
//!
//! Each user sends one request, pauses for a part of a window, and only then uses up the quota.
//! This tells a window that begins with the first request from one that slides.

use std::time::Duration;

use history::event::{Nanos, Outcome};
use history::http::request::HttpRequest;
use itertools::Itertools as _;
use text::duration::rounded;
use text::message::{Message, message};
use text::order::Ordered;

/// How far an expiry may be from the time that it was set for.
const JITTER: Nanos = 10_000_000;

const SECOND: Nanos = 1_000_000_000;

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
pub enum Refill {
    /// No request was admitted `within` the time that was observed.
    Never { within: Nanos },
    /// One batch of `count` requests was admitted, this long `after` the first request.
    Once { count: usize, after: Nanos },
    /// Each admission became available again this long `after` it was used.
    Sliding { after: Nanos },
    /// Single requests were admitted at intervals of `every`, perhaps only after a pause.
    Gradual { every: Nanos, after_pause: bool },
    /// Batches of `count` requests were admitted at intervals of `every`, at these `edges`.
    Steps { count: usize, every: Nanos, edges: Edges },
}

/// An instant that is known only within an `error` to both sides.
#[derive(Clone, Copy)]
struct Instant {
    at: Nanos,
    error: Nanos,
}

impl Instant {
    /// An instant between the sending of `first` and the reply to `last`.
    const fn between(first: &HttpRequest, last: &HttpRequest) -> Self {
        Self { at: first.sent.midpoint(last.ended), error: (last.ended - first.sent) / 2 + JITTER }
    }

    /// Whether this instant can be a whole number of `period`s away from `other`.
    fn is_in_phase(self, other: Self, period: Nanos) -> bool {
        let offset = self.at.abs_diff(other.at) % period;
        offset.min(period - offset) <= self.error + other.error
    }

    /// The time since `earlier`, divided by `parts`. If the errors allow it, the result is rounded
    /// to the `expected` time, or else to whole seconds.
    fn period(self, earlier: Self, parts: usize, expected: Nanos) -> Nanos {
        let period = (self.at - earlier.at) / parts as u64;
        let error = (self.error + earlier.error) / parts as u64;

        let seconds = (period + SECOND / 2) / SECOND * SECOND;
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
    /// The number of limited requests just before the batch.
    limited: usize,
}

/// The requests of a user who was limited.
struct Watched {
    /// The user's first two requests.
    opening: [Instant; 2],
    /// The number of admissions before the user was first limited.
    at_first: usize,
    /// When the first limited request ended.
    limited_at: Nanos,
    /// When the last request ended.
    ended: Nanos,
    batches: Vec<Batch>,
}

impl Watched {
    fn new(requests: &[HttpRequest]) -> Option<Self> {
        let first_limited =
            requests.iter().position(|request| request.outcome == Outcome::Refused)?;
        let rest = &requests[first_limited..];

        // The runs alternate between limited and admitted requests.
        let runs = rest.chunk_by(|request, next| request.succeeded() == next.succeeded());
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
            at_first: first_limited,
            limited_at: rest[0].ended,
            ended: rest.last()?.ended,
            batches: batches.collect(),
        })
    }

    /// The time after which each of the first two admissions became available again, if it is the
    /// same for both, as it is in a sliding window.
    fn slides_by(&self, window: Nanos) -> Option<Nanos> {
        let [first, second] = self.batches.first_chunk()?;
        let after = first.start.period(self.opening[0], 1, window);
        let second_due = Instant { at: self.opening[1].at + after, ..first.start };

        let slides = first.count == 1
            && second.limited > 2
            && self.at_first > 1
            && second.start.is_in_phase(second_due, Nanos::MAX);
        slides.then_some(after)
    }
}

/// Finds what the steps of a refill with the period `every` are aligned with.
fn edges(users: &[Watched], every: Nanos, unix_offset: Nanos) -> Edges {
    let steps =
        || users.iter().filter_map(|user| user.batches.first().map(|batch| (user, batch.start)));
    let clock_edge = Instant { at: every - unix_offset % every, error: 0 };

    let follows_user = steps().all(|(user, step)| step.is_in_phase(user.opening[0], every));
    let is_common = steps()
        .map(|(_, step)| step)
        .array_combinations()
        .all(|[one, other]| one.is_in_phase(other, every));

    match (follows_user, is_common) {
        (true, true) => Edges::Unknown,
        (true, false) => Edges::FirstRequest,
        (false, true) if steps().all(|(_, step)| step.is_in_phase(clock_edge, every)) => {
            Edges::Clock
        }
        (false, true) => Edges::Common,
        (false, false) => Edges::Own,
    }
}

impl Refill {
    /// Estimates the refill from the requests of each of `users`; `None` if no user was limited.
    ///
    /// A measurement that is compatible with the declared `limit` in each `window` is rounded to
    /// that. `unix_offset` converts the times of the requests to Unix time.
    pub fn of<'a>(
        users: impl Iterator<Item = &'a [HttpRequest]>,
        limit: u32,
        window: Nanos,
        unix_offset: Nanos,
    ) -> Option<Self> {
        let watched = users.filter_map(Watched::new).collect_vec();
        let user = watched.iter().max_by_key(|user| user.batches.len())?;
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

        if let Some(after) = watched.iter().map(|user| user.slides_by(window)).min().flatten() {
            return Some(Self::Sliding { after });
        }

        let median =
            |field: fn(&Batch) -> usize| rest.iter().map(field).ordered().nth(rest.len() / 2);
        let count = median(|batch| batch.count)?;
        // Batches are steps only if several requests were limited between them. Otherwise the quota
        // may refill gradually, and just faster than the user asks.
        if count > 1 && median(|batch| batch.limited)? > 2 {
            let every = last.start.period(first.start, rest.len(), window);
            return Some(Self::Steps { count, every, edges: edges(&watched, every, unix_offset) });
        }

        let admissions = rest.iter().map(|batch| batch.count).sum();
        let every = last.start.period(first.start, admissions, window / u64::from(limit));
        let has_paused = |user: &Watched| {
            user.batches.first().is_some_and(|batch| {
                batch.start.at > user.limited_at + batch.start.error + 2 * every
            })
        };
        Some(Self::Gradual { every, after_pause: watched.iter().any(has_paused) })
    }

    /// Describes the refill, as the part of a sentence that follows "20 at once,".
    pub fn describe(self) -> Message {
        let shown = |time| rounded(Duration::from_nanos(time));
        match self {
            Self::Never { within } => message!("limit-refill-never", count_time = shown(within)),
            Self::Once { count, after } => {
                message!("limit-refill-once", count, count_time = shown(after))
            }
            Self::Sliding { after } => message!("limit-refill-sliding", count_time = shown(after)),
            Self::Gradual { every, after_pause: false } => {
                message!("limit-refill-gradual", count_time = shown(every))
            }
            Self::Gradual { every, .. } => {
                message!("limit-refill-weighted", count_time = shown(every))
            }
            Self::Steps { count, every, edges } => {
                let count_time = shown(every);
                match edges {
                    Edges::FirstRequest => message!("limit-steps-from-first", count, count_time),
                    Edges::Clock if every == SECOND => {
                        message!("limit-steps-each-second", count)
                    }
                    Edges::Clock => message!("limit-steps-by-clock", count, count_time),
                    Edges::Common => message!("limit-steps-common", count, count_time),
                    Edges::Own => message!("limit-steps-own", count, count_time),
                    Edges::Unknown => message!("limit-steps", count, count_time),
                }
            }
        }
    }
}
