//! Finds admissions that a quota cannot have allowed, whenever within its request each was decided.

use history::event::{Nanos, Outcome};
use history::http::quota::{Limiting, Quota};
use history::http::request::{HttpRequest, times};
use itertools::Itertools as _;
use text::message::{Message, message};

/// The tolerance for times, because limiters read their clocks in whole milliseconds.
const RESOLUTION: Nanos = 2_000_000;

/// The most admissions in an interval: `at_once`, and `limit` for each window in its length.
#[derive(Debug, Clone, Copy)]
pub struct Bound {
    at_once: u32,
    limit: u32,
    window: Nanos,
    /// Whether a fraction of a window adds the same fraction of the limit.
    is_smooth: bool,
}

/// Admissions beyond a bound, with the first interval that proves some.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Excess {
    /// A lower bound of the number of admissions in excess.
    pub(crate) count: u64,
    pub(crate) from: Nanos,
    pub(crate) to: Nanos,
    user: u32,
    /// The requests that were sent and admitted between `from` and `to`.
    pub(super) admitted: usize,
    /// The most admissions that the bound allows between `from` and `to`.
    pub(super) allowed: usize,
}

/// The share of the quota that one admission occupies.
#[derive(Clone, Copy, Default)]
struct Slot {
    /// The earliest time at which the slot can be free again.
    free: Nanos,
    /// The index of the admission whose sending determines `free`.
    origin: usize,
}

/// Where an admission can be placed among the earlier ones.
struct Placement {
    /// The slot that must be free for the admission to be allowed.
    needed: Slot,
    /// The admission's own slot begins when this one is free, or when its request is sent if that
    /// is later.
    previous: Slot,
    /// For how long the admission occupies its slot.
    length: Nanos,
}

/// Whether the `requests` of one user prove nothing: only the edge of a window can explain
/// their admissions, and a limiter with twice the quota would have passed for the same reason.
pub(crate) fn is_undecided(quota: &Quota, requests: &[HttpRequest], margin: Nanos) -> bool {
    if Bound::between_edges(quota).excess(requests, margin).is_none() {
        return false;
    }

    // Simulate a limiter with twice the quota on the same requests.
    let mut admitted = 0;
    let is_admitted_by_double = |request: &&HttpRequest| {
        let windows = (request.sent - requests[0].sent) / quota.window_ns;
        let has_room = admitted < 2 * (u64::from(quota.burst) + u64::from(quota.limit) * windows);
        if has_room {
            admitted += 1;
        }
        has_room
    };
    let answered = requests.iter().filter(|request| request.was_answered());
    Bound::of(quota).among(answered.filter(is_admitted_by_double), margin).is_none()
}

/// Finds an excess within one window after a limited request, which has shown that nothing was
/// left. The `requests` must be those of one user, sent one after another.
pub fn early_refill(quota: &Quota, requests: &[HttpRequest]) -> Option<Excess> {
    // A block hides what a bucket has gained meanwhile.
    if quota.block_ns != 0 {
        return None;
    }

    let allowed = (if quota.has_steps() { quota.limit } else { quota.limit + 1 }) as usize;
    let mut last_refusals = requests
        .iter()
        .tuple_windows()
        .positions(|(request, next)| request.outcome == Outcome::Refused && next.succeeded());

    last_refusals.find_map(|index| {
        let HttpRequest { sent: from, user, .. } = requests[index];
        let is_within = |request: &&HttpRequest| {
            request.ended + RESOLUTION < from + Bound::between_edges(quota).window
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

impl Bound {
    /// The most that `quota` allows in any interval.
    pub fn of(quota: &Quota) -> Self {
        let inner = Self::between_edges(quota);
        match quota.algorithm {
            None | Some(Limiting::FixedWindow | Limiting::SteppedBucket) => {
                Self { at_once: quota.burst + quota.limit, is_smooth: false, ..inner }
            }
            // The weighted count is usually rounded down.
            Some(Limiting::SlidingCounter) => Self { at_once: quota.burst + 1, ..inner },
            _ => inner,
        }
    }

    /// The most that `quota` allows in an interval that contains neither the edge of a window
    /// nor the step of a bucket.
    pub fn between_edges(quota: &Quota) -> Self {
        Self {
            at_once: quota.burst,
            limit: quota.limit,
            // Clocks run at slightly different speeds.
            window: quota.window_ns - quota.window_ns / 1_000,
            is_smooth: !quota.has_steps(),
        }
    }

    /// The excess among the admitted `requests` of one quota. Their clocks may differ by `margin`.
    pub fn excess(&self, requests: &[HttpRequest], margin: Nanos) -> Option<Excess> {
        self.among(requests.iter().filter(|request| request.succeeded()), margin)
    }

    /// The excess that would have been proved if every answered request had been admitted.
    pub fn opportunities(&self, requests: &[HttpRequest], margin: Nanos) -> u64 {
        self.among(requests.iter().filter(|request| request.was_answered()), margin)
            .map_or(0, |excess| excess.count)
    }

    /// Finds the excess among requests that count as `admitted`.
    ///
    /// The n-th decision lies between the n-th sending and the n-th reply. Each is placed as early
    /// as the bound allows, and is in excess if that is after its reply.
    fn among<'a>(
        &self,
        admitted: impl Iterator<Item = &'a HttpRequest>,
        margin: Nanos,
    ) -> Option<Excess> {
        let mut admitted = admitted.peekable();
        let user = admitted.peek()?.user;
        let [sent, ended] = times(admitted);

        let mut slots = Vec::new();
        let mut excess = None::<Excess>;
        for (index, (&sent_at, &to)) in sent.iter().zip(&ended).enumerate() {
            let Placement { needed, previous, length } = self.placement(&slots);

            // The admission is allowed if the slot that it needs is free by the time of its reply.
            if needed.free <= to + margin + RESOLUTION {
                let taken = if previous.free > sent_at {
                    previous
                } else {
                    Slot { free: sent_at, origin: index }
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
            if first.from == from && first.admitted == allowed {
                first.to = to;
                first.admitted = allowed + 1;
            }
        }
        excess
    }

    /// The constraints on the next admission, given the `slots` of those that were allowed so far.
    fn placement(&self, slots: &[Slot]) -> Placement {
        // The slot of the admission `count` places back. One that was never taken is free.
        let back =
            |count: u32| slots.iter().nth_back(count as usize - 1).copied().unwrap_or_default();

        if self.is_smooth {
            // Admissions are one step apart, and a burst may run ahead by `at_once - 1` steps.
            let step = self.window / u64::from(self.limit);
            let head_start = step.saturating_mul(u64::from(self.at_once) - 1);
            let previous = back(1);
            let needed = Slot { free: previous.free.saturating_sub(head_start), ..previous };
            Placement { needed, previous, length: step }
        } else {
            Placement {
                needed: back(self.at_once),
                previous: back(self.limit),
                length: self.window.saturating_sub(RESOLUTION),
            }
        }
    }
}

impl Excess {
    /// The probability that the edge of a window falls into the interval of this excess. Every full
    /// second counts as an edge too, if a limiter that reads its clock in seconds could have
    /// admitted the `requests`.
    pub fn chance_of_edge(&self, quota: &Quota, requests: &[HttpRequest]) -> f64 {
        const SECOND: Nanos = 1_000_000_000;
        let exceeds_beyond_rounding =
            Bound::between_edges(quota).excess(requests, SECOND).is_some();
        let period =
            if exceeds_beyond_rounding { quota.window_ns } else { quota.window_ns.min(SECOND) };

        ((self.to.saturating_sub(self.from) + RESOLUTION) as f64 / period as f64).min(1.0)
    }

    /// Describes the interval that proves the excess.
    pub fn describe(&self, quota: &Quota) -> Message {
        let count_ms = self.to.saturating_sub(self.from).div_ceil(1_000_000);
        message!(
            "limit-excess",
            count = self.admitted,
            what = quota.owner(self.user),
            count_ms,
            count_allowed = self.allowed
        )
    }
}
