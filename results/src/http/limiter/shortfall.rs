//! Finds requests that were limited although their quota had room.

use history::event::{Nanos, Outcome};
use history::http::quota::{Limiting, Quota};
use history::http::request::{HttpRequest, times};
use itertools::Itertools as _;
use text::message::{Message, message};

/// The name of the violation.
pub const LOCK_OUT: &str = "lock-out";

/// A limited request that certainly had quota left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shortfall {
    pub(crate) request: HttpRequest,
    /// The most requests that can have used the quota.
    pub used: usize,
    /// The number of admissions that the quota guarantees.
    due: u32,
    /// The time before the request in which `used` was counted; `None` for all the time since the
    /// quota was whole.
    within: Option<Nanos>,
    /// Whether an admitted request was in flight, to which this one may have lost a lock.
    pub(crate) had_rival: bool,
}

/// The shortfalls among the `requests` of one quota, which are sorted by time. Unless the quota
/// `was_whole` before them, any requests may have preceded them. Their clocks may differ by
/// `margin`.
pub fn shortfalls<'a>(
    quota: &Quota,
    requests: &'a [HttpRequest],
    was_whole: bool,
    margin: Nanos,
) -> impl Iterator<Item = Shortfall> + use<'a> {
    let Quota { limit, burst, counts_limited, .. } = *quota;
    let counted =
        requests.iter().filter(|request| counts_limited || request.outcome != Outcome::Refused);

    // How far back a request can count against a later one. A slow request may have set the
    // expiry of a counter long after others were counted in it.
    let slowest = counted.clone().map(|request| request.ended - request.sent).max().unwrap_or(0);
    let memory = Nanos::try_from(quota.memory().as_nanos()).unwrap_or(Nanos::MAX);
    let reach = memory.saturating_add(slowest + margin);

    let [sent, ended] = times(counted);
    let limited = requests.iter().filter(|request| request.outcome == Outcome::Refused);
    limited.filter_map(move |&request| {
        // The other counted requests that may have been decided before this one.
        let mut before = sent.partition_point(|at| *at <= request.ended + margin);
        if counts_limited {
            before -= 1;
        }
        // Those of them that ended no more than `age` before this one was sent.
        let since = |age: Nanos| {
            before - ended.partition_point(|at| *at < request.sent.saturating_sub(age))
        };
        let shortfall = |used, due, within| Shortfall {
            request,
            used,
            due,
            within,
            had_rival: since(margin) > 0,
        };

        if was_whole && before < burst as usize {
            return Some(shortfall(before, burst, None));
        }

        // What preceded the first request is unknown, so it must be out of reach.
        let due = limit.min(burst);
        if request.sent - requests[0].sent > reach && since(reach) < due as usize {
            return Some(shortfall(since(reach), due, Some(reach)));
        }
        None
    })
}

/// The worst shortfall of a gradual refill, in `requests` that came one after another. A user
/// who asks too often for their bucket to fill must get the limit in each window, less one for
/// rounding.
pub fn slow_refill(quota: &Quota, requests: &[HttpRequest]) -> Option<Shortfall> {
    let is_limited = |request: &HttpRequest| request.outcome == Outcome::Refused;
    let first_refill =
        requests.windows(2).position(|pair| is_limited(&pair[0]) && pair[1].succeeded())?;
    let rest = &requests[first_refill..];

    // A full bucket discards tokens, so it must not have had the time to fill up.
    let limited_pairs = rest.iter().filter(|request| is_limited(request)).tuple_windows();
    let longest_gap = limited_pairs.map(|(request, next)| next.ended - request.sent).max()?;
    let time_to_fill =
        (quota.window_ns / u64::from(quota.limit)).saturating_mul(u64::from(quota.burst) - 1);
    let stays_low = longest_gap < time_to_fill;

    let steady = Quota { algorithm: Some(Limiting::TokenBucket), burst: quota.limit - 1, ..*quota };
    let worst = shortfalls(&steady, rest, false, 0).min_by_key(|found| found.used)?;
    stays_low.then_some(Shortfall { due: quota.limit, ..worst })
}

/// Counts how often a quota came back: one of its `requests` was limited, and another was sent
/// after that reply and admitted.
pub fn readmissions(requests: &[HttpRequest]) -> u64 {
    let mut count = 0;
    let mut limited_at = None;
    for request in requests {
        match limited_at {
            None if request.outcome == Outcome::Refused => limited_at = Some(request.ended),
            Some(at) if request.succeeded() && request.sent >= at => {
                count += 1;
                limited_at = None;
            }
            _ => {}
        }
    }
    count
}

impl Shortfall {
    /// Describes the evidence for the shortfall.
    pub fn describe(&self, quota: &Quota) -> Message {
        let what = quota.owner(self.request.user);
        let count = self.used;
        match self.within {
            None => message!("limit-shortfall-at-once", what, count, count_limit = self.due),
            Some(within) => message!(
                "limit-shortfall",
                what,
                count,
                count_ms = within / 1_000_000,
                count_limit = self.due
            ),
        }
    }
}
