//! The admissions that a quota cannot have allowed.

use std::collections::BTreeMap;

use itertools::Itertools as _;

use crate::history::event::{Nanos, Outcome};
use crate::http::limiter::quota::{Limiting, Quota};
use crate::http::request::{HttpRequest, times};
use crate::text::message::text;

/// Limiters read their clocks in milliseconds.
const RESOLUTION: Nanos = 2_000_000;

/// The most admissions in an interval: `at_once`, and `limit` for each window in its length.
#[derive(Debug, Clone, Copy)]
pub struct Bound {
    at_once: u32,
    limit: u32,
    window: Nanos,
    /// Whether a part of a window adds its part of the limit.
    is_smooth: bool,
}

/// Admissions beyond a bound, with the first interval that proves some.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Excess {
    /// A lower bound of their number.
    pub(crate) count: u64,
    pub(crate) from: Nanos,
    pub(crate) to: Nanos,
    user: u32,
    /// The requests that were sent and admitted within the interval, and the most that it allows.
    pub(super) admitted: usize,
    pub(super) allowed: usize,
}

/// The earliest time at which the slot of an admission is free again.
#[derive(Clone, Copy, Default)]
struct Slot {
    free: Nanos,
    /// The index of the admission whose sending determines that time.
    origin: usize,
}

impl Quota {
    /// What it allows in any interval.
    pub fn bound(&self) -> Bound {
        let inner = self.between_edges();
        match self.algorithm {
            None | Some(Limiting::FixedWindow | Limiting::SteppedBucket) => {
                Bound { at_once: self.burst + self.limit, is_smooth: false, ..inner }
            }
            // The weighted count is usually rounded down.
            Some(Limiting::SlidingCounter) => Bound { at_once: self.burst + 1, ..inner },
            _ => inner,
        }
    }

    /// What it allows in an interval without the edge of a window, or the step of a bucket.
    pub fn between_edges(&self) -> Bound {
        Bound {
            at_once: self.burst,
            limit: self.limit,
            // Clocks run at slightly different speeds.
            window: self.window_ns - self.window_ns / 1_000,
            is_smooth: !self.has_steps(),
        }
    }

    /// Whether only an edge can explain the admitted `requests` of one user, and twice the quota would
    /// have the same excuse.
    pub(crate) fn is_undecided(&self, requests: &[HttpRequest], margin: Nanos) -> bool {
        let mut doubled = 0;
        let admits = |request: &&HttpRequest| {
            let windows = (request.sent - requests[0].sent) / self.window_ns;
            let has_room = doubled < 2 * (u64::from(self.burst) + u64::from(self.limit) * windows);
            doubled += u64::from(has_room);
            has_room
        };
        self.between_edges().excess(requests, margin).is_some()
            && self
                .bound()
                .among(
                    requests.iter().filter(|request| request.was_answered()).filter(admits),
                    margin,
                )
                .is_none()
    }

    /// An excess within one window after a limited request, which has shown that nothing was left. The
    /// `requests` of one user were sent one after another.
    pub fn early_refill(&self, requests: &[HttpRequest]) -> Option<Excess> {
        let allowed = (self.limit + u32::from(!self.has_steps())) as usize;
        let turns = requests
            .iter()
            .tuple_windows()
            .positions(|(one, next)| one.outcome == Outcome::Refused && next.succeeded());
        // A block hides what a bucket has gained meanwhile.
        turns.filter(|_| self.block_ns == 0).find_map(|index| {
            let HttpRequest { sent: from, buyer: user, .. } = requests[index];
            let is_within = |request: &&HttpRequest| {
                request.ended + RESOLUTION < from + self.between_edges().window
            };
            let within = requests[index..].iter().take_while(is_within);
            let (admitted, last) =
                (1..).zip(within.filter(|request| request.succeeded())).skip(allowed).last()?;
            Some(Excess {
                count: (admitted - allowed) as u64,
                from,
                to: last.ended,
                user,
                admitted,
                allowed,
            })
        })
    }
}

impl Bound {
    /// The excess among the admitted `requests` of one quota. Their clocks may differ by `margin`.
    pub fn excess(&self, requests: &[HttpRequest], margin: Nanos) -> Option<Excess> {
        self.among(requests.iter().filter(|request| request.succeeded()), margin)
    }

    /// The excess that would have been proved if every answered request had been admitted.
    pub fn opportunities(&self, requests: &[HttpRequest], margin: Nanos) -> u64 {
        self.among(requests.iter().filter(|request| request.was_answered()), margin)
            .map_or(0, |excess| excess.count)
    }

    /// The n-th decision lies between the n-th sending and the n-th reply. Each is placed as early
    /// as the bound allows, and is an excess if that is after its reply.
    fn among<'a>(
        &self,
        admitted: impl Iterator<Item = &'a HttpRequest>,
        margin: Nanos,
    ) -> Option<Excess> {
        let mut admitted = admitted.peekable();
        let user = admitted.peek()?.buyer;
        let [sent, ended] = times(admitted);
        let mut slots = Vec::<Slot>::new();
        let mut excess = None::<Excess>;
        for (index, (&from, &to)) in sent.iter().zip(&ended).enumerate() {
            let back =
                |count: u32| slots.iter().nth_back(count as usize - 1).copied().unwrap_or_default();
            let (needed, previous, length) = if self.is_smooth {
                let step = self.window / u64::from(self.limit);
                let free =
                    back(1).free.saturating_sub(step.saturating_mul(u64::from(self.at_once) - 1));
                (Slot { free, ..back(1) }, back(1), step)
            } else {
                (back(self.at_once), back(self.limit), self.window.saturating_sub(RESOLUTION))
            };
            if needed.free <= to + margin + RESOLUTION {
                let taken = if previous.free > from {
                    previous
                } else {
                    Slot { free: from, origin: index }
                };
                slots.push(Slot { free: taken.free.saturating_add(length), ..taken });
                continue;
            }
            let from = sent[needed.origin];
            let allowed = index - needed.origin;
            let first = excess.get_or_insert(Excess {
                count: 0,
                from,
                to,
                user,
                admitted: allowed,
                allowed,
            });
            first.count += 1;
            // The interval grows for as long as it allows no further admission.
            if (first.from, first.admitted) == (from, allowed) {
                (first.to, first.admitted) = (to, allowed + 1);
            }
        }
        excess
    }
}

impl Excess {
    /// The chance that its interval in `requests` has an edge of the windows of `quota`. A full second is an
    /// edge too, if a limiter that reads its clock in seconds can have admitted them.
    pub fn chance_of_edge(&self, quota: &Quota, requests: &[HttpRequest]) -> f64 {
        const SECOND: Nanos = 1_000_000_000;
        let period = quota
            .between_edges()
            .excess(requests, SECOND)
            .map_or(quota.window_ns.min(SECOND), |_| quota.window_ns);
        ((self.to.saturating_sub(self.from) + RESOLUTION) as f64 / period as f64).min(1.0)
    }

    /// Quotes its interval. `users` are the values of those from a file.
    pub fn describe(&self, quota: &Quota, users: &BTreeMap<u32, String>) -> String {
        let count_ms = self.to.saturating_sub(self.from).div_ceil(1_000_000);
        text!(
            "limit-excess",
            count = self.admitted,
            what = quota.owner(self.user, users),
            count_ms,
            count_allowed = self.allowed
        )
    }
}
