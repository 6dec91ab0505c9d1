//! The requests that were limited although their quota had room.

use std::collections::BTreeMap;

use itertools::Itertools as _;

use crate::history::event::{Nanos, Outcome};
use crate::http::limiter::quota::{Limiting, Quota};
use crate::http::request::{HttpRequest, times};
use crate::text::message::text;

/// The name of the violation.
pub const LOCK_OUT: &str = "lock-out";

/// A limited request that certainly had quota left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shortfall {
    pub(crate) request: HttpRequest,
    /// The most requests that can have used the quota.
    pub used: usize,
    /// The number that it was entitled to.
    due: u32,
    /// The time before it in which they were counted; `None` for all since the quota was whole.
    within: Option<Nanos>,
    /// Whether an admitted request was in flight, so that it may have lost a lock to that.
    pub(crate) had_rival: bool,
}

impl Quota {
    /// Those among the `requests` of one quota, which are sorted by time. Unless it `was_whole` before
    /// them, anything may have preceded them. Their clocks may differ by `margin`.
    pub fn shortfalls<'a>(
        &self,
        requests: &'a [HttpRequest],
        was_whole: bool,
        margin: Nanos,
    ) -> impl Iterator<Item = Shortfall> + use<'a> {
        let Self { limit, burst, counts_limited, .. } = *self;
        let counted =
            requests.iter().filter(|request| counts_limited || request.outcome != Outcome::Refused);
        // A slow request may have set the expiry of a counter long after others were counted in it.
        let slowest =
            counted.clone().map(|request| request.ended - request.sent).max().unwrap_or(0);
        let memory = Nanos::try_from(self.memory().as_nanos()).unwrap_or(Nanos::MAX);
        let [sent, ended] = times(counted);
        let reach = memory.saturating_add(slowest + margin);
        requests.iter().filter(|request| request.outcome == Outcome::Refused).filter_map(
            move |&request| {
                let before = sent.partition_point(|at| *at <= request.ended + margin)
                    - usize::from(counts_limited);
                let since = |age: Nanos| {
                    before - ended.partition_point(|at| *at < request.sent.saturating_sub(age))
                };
                let (used, due, within) = if was_whole && before < burst as usize {
                    (before, burst, None)
                } else if request.sent - requests[0].sent > reach
                    && since(reach) < limit.min(burst) as usize
                {
                    (since(reach), limit.min(burst), Some(reach))
                } else {
                    return None;
                };
                Some(Shortfall { request, used, due, within, had_rival: since(margin) > 0 })
            },
        )
    }

    /// The worst shortfall of a gradual refill, in `requests` that came one after another. A user who asks
    /// too often for their bucket to fill must get the limit in each window, less one for rounding.
    pub fn slow_refill(&self, requests: &[HttpRequest]) -> Option<Shortfall> {
        let is_limited = |request: &HttpRequest| request.outcome == Outcome::Refused;
        let rest = &requests
            [requests.windows(2).position(|pair| is_limited(&pair[0]) && pair[1].succeeded())?..];
        let looks = rest.iter().filter(|request| is_limited(request)).tuple_windows();
        let pause = looks.map(|(one, next)| next.ended - one.sent).max()?;
        let stays_low = pause
            < (self.window_ns / u64::from(self.limit)).saturating_mul(u64::from(self.burst) - 1);
        let steady =
            Self { algorithm: Some(Limiting::TokenBucket), burst: self.limit - 1, ..*self };
        let worst = steady.shortfalls(rest, false, 0).min_by_key(|found| found.used)?;
        stays_low.then_some(Shortfall { due: self.limit, ..worst })
    }
}

/// How often one of the `requests` of a quota was sent and admitted after the limited one before it had ended.
pub fn readmissions(requests: &[HttpRequest]) -> u64 {
    let mut limited = None;
    let is_readmitted = |request: &&HttpRequest| {
        limited = limited.or((request.outcome == Outcome::Refused).then_some(request.ended));
        limited.take_if(|at| request.succeeded() && request.sent >= *at).is_some()
    };
    requests.iter().filter(is_readmitted).count() as u64
}

impl Shortfall {
    /// Quotes what proves it. `users` are the values of those from a file.
    pub fn describe(&self, quota: &Quota, users: &BTreeMap<u32, String>) -> String {
        let what = quota.owner(self.request.buyer, users);
        let count = self.used;
        match self.within {
            None => text!("limit-shortfall-at-once", what, count, count_limit = self.due),
            Some(within) => text!(
                "limit-shortfall",
                what,
                count,
                count_ms = within / 1_000_000,
                count_limit = self.due
            ),
        }
    }
}
