//! What the times of requests prove about a rate limiter.
//!
//! A limiter decides at some instant between the sending of a request and its reply. A slow host only
//! widens that interval, and so cannot cause a violation.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::event::{Nanos, Outcome};
use crate::http::request::HttpRequest;
use crate::text::message::text;

/// Limiters read their clocks in milliseconds.
const RESOLUTION: Nanos = 2_000_000;

/// The algorithm that a limiter promises.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub enum Limiting {
    /// At most `limit` in each of consecutive windows, wherever they begin.
    FixedWindow,
    /// At most `limit` in any interval of one window.
    SlidingWindow,
    /// A bucket of `burst` tokens, which gains `limit` in each window at a constant rate.
    TokenBucket,
}

/// The promise of a rate limiter to each user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    /// How it counts.
    pub algorithm: Limiting,
    /// The admissions in each window.
    pub limit: u32,
    /// The most admissions of an idle user at once: `limit`, or the size of a bucket.
    pub burst: u32,
    /// The length of a window.
    pub window_ns: Nanos,
}

/// The admissions of one user that the quota cannot have allowed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Excess {
    /// A lower bound of their number.
    pub(crate) count: u64,
    /// By when the first had certainly occurred.
    pub(crate) at: Nanos,
    user: u32,
    /// The admissions up to then, and the time from the first request.
    admitted: usize,
    within: Nanos,
}

/// The times at which `requests` were sent, and those at which they ended, each sorted.
fn times<'a>(requests: impl Iterator<Item = &'a HttpRequest>) -> [Vec<Nanos>; 2] {
    let mut both: [Vec<_>; 2] = requests.map(|it| (it.sent, it.ended)).unzip().into();
    for times in &mut both {
        times.sort_unstable();
    }
    both
}

impl Quota {
    /// The excess among the admitted `requests` of one user. Their clocks may differ by `margin`.
    pub fn excess(&self, requests: &[HttpRequest], margin: Nanos) -> Option<Excess> {
        self.surplus(requests, margin, |it| it.outcome == Outcome::Granted)
    }

    /// The excess that would have been proved if every answered request had been admitted.
    pub fn opportunities(&self, requests: &[HttpRequest], margin: Nanos) -> u64 {
        self.surplus(requests, margin, HttpRequest::was_answered).map_or(0, |it| it.count)
    }

    /// The n-th decision lies between the n-th sending and the n-th reply. Each is placed as early
    /// as the quota allows, and is an excess if that is after its reply.
    fn surplus(
        &self,
        requests: &[HttpRequest],
        margin: Nanos,
        counts: impl Fn(&HttpRequest) -> bool,
    ) -> Option<Excess> {
        let [sent, ended] = times(requests.iter().filter(|it| counts(it)));
        // Clocks run at slightly different speeds.
        let window = self.window_ns - self.window_ns / 1_000;
        let (limit, step) = (self.limit as usize, window / u64::from(self.limit));
        let window = window.saturating_sub(RESOLUTION);
        // For each admission, the earliest time at which its slot is free again.
        let (mut free, mut excess) = (Vec::<Nanos>::new(), None::<Excess>);
        for (index, (from, to)) in sent.iter().zip(&ended).enumerate() {
            let back = |count: usize| free.len().checked_sub(count).map_or(0, |it| free[it]);
            let (allowed, previous, length) = match self.algorithm {
                Limiting::SlidingWindow => (back(limit), back(limit), window),
                // The first window may end at once, and so may its admissions.
                Limiting::FixedWindow => (back(2 * limit), back(limit), window),
                Limiting::TokenBucket => (
                    back(1).saturating_sub(step.saturating_mul(u64::from(self.burst) - 1)),
                    back(1),
                    step,
                ),
            };
            if allowed <= to + margin + RESOLUTION {
                free.push(allowed.max(*from).max(previous).saturating_add(length));
                continue;
            }
            let (user, within) = (requests[0].buyer, to - sent[0]);
            excess
                .get_or_insert(Excess { count: 0, at: *to, user, admitted: index + 1, within })
                .count += 1;
        }
        excess
    }

    /// The limited `requests` of one user that certainly had quota left. Those within a window of
    /// `since` are not counted, because earlier requests are not known.
    pub(crate) fn wrongly_limited(
        &self,
        requests: &[HttpRequest],
        since: Nanos,
        margin: Nanos,
    ) -> u64 {
        let [sent, ended] = times(requests.iter().filter(|it| it.outcome != Outcome::Refused));
        let reach = self.window_ns + self.window_ns / 1_000 + margin + RESOLUTION;
        let is_wrong = |it: &&HttpRequest| {
            let before = sent.partition_point(|at| *at <= it.ended + margin);
            let expired = ended.partition_point(|at| at + reach < it.sent);
            it.sent > since + reach && before - expired < self.limit.min(self.burst) as usize
        };
        requests.iter().filter(|it| it.outcome == Outcome::Refused).filter(is_wrong).count() as u64
    }

    /// Describes `excess`. `users` are the values of those from a file.
    pub fn describe(&self, excess: &Excess, users: &BTreeMap<u32, String>) -> String {
        let [count_ms, count_window] =
            [excess.within, self.window_ns].map(|it| it.div_ceil(1_000_000));
        let Excess { user: count_user, admitted: count, .. } = *excess;
        let count_limit = self.limit;
        let what = match users.get(&count_user) {
            Some(name) => {
                text!("limit-exceeded-by", name, count, count_ms, count_limit, count_window)
            }
            None => text!("limit-exceeded", count_user, count, count_ms, count_limit, count_window),
        };
        if self.burst == self.limit {
            what
        } else {
            text!("limit-with-burst", what, count = self.burst)
        }
    }
}

/// Whether two instances answered one of `requests`.
pub(crate) fn is_shared(requests: &[HttpRequest]) -> bool {
    !requests.iter().filter(|it| it.was_answered()).map(|it| it.instance).all_equal()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::Limiting::{FixedWindow, SlidingWindow, TokenBucket};
    use super::*;

    const MS: Nanos = 1_000_000;

    /// Two admissions in each 100 ms.
    fn quota(algorithm: Limiting) -> Quota {
        Quota { algorithm, limit: 2, burst: 2, window_ns: 100 * MS }
    }

    fn request(outcome: Outcome, sent: u64, ended: u64) -> HttpRequest {
        HttpRequest { outcome, ended: ended * MS, ..HttpRequest::new(0, 1, 0, sent * MS) }
    }

    fn excess(algorithm: Limiting, times: &[u64], latency: u64) -> u64 {
        let requests =
            times.iter().map(|at| request(Outcome::Granted, 1_000 + at, 1_000 + at + latency));
        quota(algorithm).excess(&requests.collect_vec(), 0).map_or(0, |it| it.count)
    }

    #[test]
    fn each_algorithm_has_its_own_bound() {
        let all = |times, latency| {
            [SlidingWindow, TokenBucket, FixedWindow].map(|it| excess(it, times, latency))
        };
        assert_eq!(all(&[0, 1, 100, 101], 0), [0, 0, 0]);
        assert_eq!(all(&[0, 1, 60], 0), [1, 0, 0]);
        assert_eq!(all(&[0, 1, 2, 3], 0), [2, 2, 0]);
        assert_eq!(all(&[0, 1, 2, 3, 90], 0), [3, 2, 1]);
        assert_eq!(all(&[0, 1, 2, 3, 100, 101, 102, 103], 0)[2], 2);
        assert_eq!(all(&[0, 1, 2, 3], 100), [0, 0, 0]);
    }

    #[test]
    fn a_request_is_wrongly_limited_only_if_too_few_can_have_been_admitted() {
        let wrong = |earlier, at| {
            let requests = [
                request(Outcome::Granted, 200, 201),
                request(earlier, 250, 251),
                request(Outcome::Refused, at, at + 1),
            ];
            quota(SlidingWindow).wrongly_limited(&requests, 0, 0)
        };
        assert_eq!([wrong(Outcome::Granted, 300), wrong(Outcome::Unknown, 300)], [0, 0]);
        assert_eq!([wrong(Outcome::Granted, 310), wrong(Outcome::Refused, 260)], [1, 2]);
    }

    proptest! {
        #[test]
        fn a_correct_limiter_has_no_excess_however_slow_the_requests_are(
            steps in prop::collection::vec((0..40_u64, 0..150_u64, 0..150_u64), 1..200),
            offset in 0..100_u64,
        ) {
            for algorithm in [FixedWindow, SlidingWindow, TokenBucket] {
                let (mut now, mut level, mut admitted, mut requests) = (1_000, 100, Vec::new(), Vec::new());
                for (pause, there, back) in &steps {
                    (now, level) = (now + pause, (level + pause).min(100));
                    let used = admitted.iter().filter(|at| match algorithm {
                        FixedWindow => (*at + offset) / 100 == (now + offset) / 100,
                        _ => now - *at < 100,
                    });
                    if if algorithm == TokenBucket { level >= 50 } else { used.count() < 2 } {
                        level = level.saturating_sub(50);
                        admitted.push(now);
                        requests.push(request(Outcome::Granted, now - there, now + back));
                    }
                }
                prop_assert_eq!(quota(algorithm).excess(&requests, 0), None);
            }
        }
    }
}
