//! Bounds on the offset between the monotonic clocks of a host and the controller.

use serde::{Deserialize, Serialize};
use text::order::Order;

/// The error assigned to a clock without bounds. It amounts to years, but sums of it do not
/// overflow.
pub const UNBOUNDED: u64 = 1 << 56;

/// The most that two clocks drift apart in `nanos`: 1,000 ppm, because NTP may slew each by 500
/// ppm.
pub const fn drift(nanos: u64) -> u64 {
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
    /// The knots in ascending order; never empty. Offsets between them are interpolated.
    knots: Vec<Knot>,
    /// The largest error of a converted time between the first knot and the last.
    error: u64,
}

/// The estimated offset of the host's clock at host time `at`.
#[derive(Debug, Clone, Copy)]
struct Knot {
    at: u64,
    offset: i64,
}

/// At host time `at`, the offset of the host's clock was within `low..=high`.
#[derive(Clone, Copy)]
struct Bound {
    at: u64,
    low: i128,
    high: i128,
}

impl Bound {
    /// Narrows this bound to what `by` and the drift limit allow, and returns the result.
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
        bounds.order_by_key(|bound| bound.at);

        // Drift is limited, so the tight bounds of a fast probe also narrow those of slower probes
        // around it. Propagate the bounds forwards, then backwards.
        let first = *bounds.first()?;
        let last = bounds.iter_mut().fold(first, |before, bound| bound.tighten(before));
        let mut before = bounds.iter_mut().rfold(last, |after, bound| bound.tighten(after));

        // Each estimate is the middle of its bound. A bound with `low` above `high` has no width,
        // which means that the probes contradict each other.
        let mut knots = Vec::new();
        let mut error = 0;
        for bound in bounds {
            let width = |bound: Bound| u64::try_from(bound.high - bound.low).ok();
            let widest =
                width(before)?.max(width(bound)?).checked_add(drift(bound.at - before.at))?;
            // The extra 3 ns cover rounding.
            error = error.max(widest / 2 + 3);

            let offset = i64::try_from(bound.low.midpoint(bound.high)).ok()?;
            knots.push(Knot { at: bound.at, offset });
            before = bound;
        }
        Some(Self { knots, error })
    }

    /// A map with a constant `offset` whose error is unknown.
    pub(super) fn unbounded(offset: i64) -> Self {
        Self { knots: vec![Knot { at: 0, offset }], error: UNBOUNDED }
    }

    /// The estimated offset of the host's clock at host time `at`; positive if the host is ahead.
    pub fn offset(&self, at: u64) -> i64 {
        // Before the first knot and after the last, the offset is constant.
        let next = self.knots.partition_point(|knot| knot.at <= at);
        if next == 0 {
            return self.knots[0].offset;
        }
        let before = self.knots[next - 1];
        let Some(after) = self.knots.get(next) else { return before.offset };

        let change = i128::from(after.offset - before.offset) * i128::from(at - before.at)
            / i128::from(after.at - before.at);
        before.offset + i64::try_from(change).unwrap_or(0)
    }

    /// The controller's time for the host time `at`.
    pub fn convert(&self, at: u64) -> u64 {
        Self::shift(at, self.offset(at))
    }

    /// Subtracts `offset` from `at`. The sentinels 0 (did not happen) and `u64::MAX` (never) are
    /// kept.
    pub fn shift(at: u64, offset: i64) -> u64 {
        if at == 0 || at == u64::MAX { at } else { at.saturating_sub_signed(offset).max(1) }
    }

    /// The largest error of a converted time in `from..=to`.
    pub fn error(&self, from: u64, to: u64) -> u64 {
        let first = self.convert(self.knots[0].at);
        let last = self.convert(self.knots[self.knots.len() - 1].at);

        // Outside the probed period, the clocks may have drifted further apart.
        let unprobed = first.saturating_sub(from).max(to.saturating_sub(last));
        self.error.saturating_add(drift(unprobed)).min(UNBOUNDED)
    }
}
