//! Bounds on the offset between the monotonic clocks of a host and the controller.

use serde::{Deserialize, Serialize};

/// The error assigned to a clock without bounds. It amounts to years, but sums of it do not
/// overflow.
pub(crate) const UNBOUNDED: u64 = 1 << 56;

/// The most that two clocks drift apart in `nanos`: 1,000 ppm, because NTP may slew each by 500
/// ppm.
pub(crate) const fn drift(nanos: u64) -> u64 {
    nanos.div_ceil(1_000)
}

/// One reading of a host's clock. The offset of that clock from the controller's was between
/// `host - received` and `host - sent`, however asymmetric the path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Probe {
    /// The controller's time before the request.
    pub sent: u64,
    /// The host's time in the reply.
    pub host: u64,
    /// The controller's time after the reply.
    pub received: u64,
}

/// Converts a host's timestamps to estimates on the controller's clock, and preserves their order.
#[derive(Debug, Clone)]
pub struct ClockMap {
    /// The knots: host times with their estimated offsets, ascending and never empty. Offsets in
    /// between are interpolated.
    knots: Vec<(u64, i64)>,
    /// The largest error of a converted time between the first knot and the last.
    error: u64,
}

#[derive(Clone, Copy)]
struct Bound {
    at: u64,
    low: i128,
    high: i128,
}

impl Bound {
    fn tighten(&mut self, by: Self) -> Self {
        let drift = i128::from(drift(self.at.abs_diff(by.at)));
        self.low = self.low.max(by.low - drift);
        self.high = self.high.min(by.high + drift);
        *self
    }
}

impl ClockMap {
    /// Builds the map from `probes`, readings of the host's clock that may each be off by `step`
    /// nanoseconds. Returns `None` without probes, or if no clock within the drift limit explains
    /// them.
    pub fn new(probes: &[Probe], step: u64) -> Option<Self> {
        let bound = |probe: &Probe| Bound {
            at: probe.host,
            low: i128::from(probe.host) - i128::from(probe.received) - i128::from(step),
            high: i128::from(probe.host) - i128::from(probe.sent) + i128::from(step),
        };
        let mut bounds: Vec<Bound> = probes.iter().map(bound).collect();
        bounds.sort_by_key(|bound| bound.at);
        // Drift is limited, so the tight bounds of a fast probe also narrow those of slower probes
        // around it. Propagate the bounds forwards, then backwards.
        let first = *bounds.first()?;
        let last = bounds.iter_mut().fold(first, |before, bound| bound.tighten(before));
        let mut before = bounds.iter_mut().rfold(last, |after, bound| bound.tighten(after));
        let mut knots = Vec::new();
        let mut error = 0;
        for bound in bounds {
            let width = |it: Bound| u64::try_from(it.high - it.low).ok();
            let widest =
                width(before)?.max(width(bound)?).checked_add(drift(bound.at - before.at))?;
            // The extra 3 ns cover rounding.
            error = error.max(widest / 2 + 3);
            knots.push((bound.at, i64::try_from(bound.low.midpoint(bound.high)).ok()?));
            before = bound;
        }
        Some(Self { knots, error })
    }

    pub(super) fn unbounded(offset: i64) -> Self {
        Self { knots: vec![(0, offset)], error: UNBOUNDED }
    }

    /// The estimated offset of the host's clock at host time `at`; positive if the host is ahead.
    pub fn offset(&self, at: u64) -> i64 {
        let next = self.knots.partition_point(|knot| knot.0 <= at);
        let (from, offset) = self.knots[next.saturating_sub(1)];
        let Some((to, then)) = self.knots.get(next).filter(|_| next > 0) else { return offset };
        let change = i128::from(then - offset) * i128::from(at - from) / i128::from(to - from);
        offset + i64::try_from(change).unwrap_or(0)
    }

    /// The controller's time for the host time `at`.
    pub fn convert(&self, at: u64) -> u64 {
        Self::shift(at, self.offset(at))
    }

    /// Subtracts `offset` from `at`. The sentinels 0 (did not happen) and `u64::MAX` (never) are
    /// kept.
    pub(crate) fn shift(at: u64, offset: i64) -> u64 {
        if at == 0 || at == u64::MAX { at } else { at.saturating_sub_signed(offset).max(1) }
    }

    /// The largest error of a converted time in `from..=to`.
    pub(crate) fn error(&self, from: u64, to: u64) -> u64 {
        let [first, last] = [0, self.knots.len() - 1].map(|knot| self.convert(self.knots[knot].0));
        let unprobed = first.saturating_sub(from).max(to.saturating_sub(last));
        self.error.saturating_add(drift(unprobed)).min(UNBOUNDED)
    }
}
