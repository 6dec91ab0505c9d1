//! The monotonic clock used for all leases.

use std::ops::Add;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

/// A point on this host's `CLOCK_MONOTONIC`, in nanoseconds.
///
/// Unlike [`std::time::Instant`], it can be saved and compared with readings from other processes
/// in the same boot and time namespace.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment(pub u64);

impl Moment {
    /// The clock's origin. Used as the send time when no request was needed.
    pub const BEGINNING: Self = Self(0);
    /// The end of time. Used as `valid_until` of a lease that never expires.
    pub const NEVER: Self = Self(u64::MAX);

    /// Reads the clock. This takes about 25 ns, because `rustix` calls the vDSO without libc.
    #[inline]
    pub fn now() -> Self {
        let time = clock_gettime(ClockId::Monotonic);
        Self(time.tv_sec.unsigned_abs() * 1_000_000_000 + time.tv_nsec.unsigned_abs())
    }

    /// The time elapsed since `earlier`, or zero if `earlier` is later.
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for Moment {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
    }
}
