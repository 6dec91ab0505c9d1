//! The interval in which one operation certainly held its lock.

use zerocopy::FromZeros;

use crate::event::{Nanos, OpId, StepOutcome, flags};
use crate::operation::Operation;

/// Nanoseconds per unit of most 32-bit durations in a [`Hold`]. The range is 73 minutes.
pub const UNIT: Nanos = 1024;

/// Nanoseconds per unit of a hold's length, fine enough to detect overlaps of a microsecond. The
/// range is 18 minutes.
const LENGTH_UNIT: Nanos = 250;

/// Nanoseconds per unit of the remaining lease. The range is 35 minutes.
const LEASE_UNIT: i64 = 1_000;

/// The value of [`Hold::release`] if the release failed or never returned.
pub const NO_RELEASE: u8 = 255;

/// One acquisition, reduced to what the checkers need. It takes 64 bytes, because a trial has
/// millions.
///
/// `start..end` is the *definite hold*: the interval in which the client certainly acted as the
/// holder (see `docs/correctness.md`). It starts when acquire returns. It ends at the release call,
/// at the last successful check if the client checks its lease, or at the last recorded event if
/// the process died. A write after the last check does not extend this interval, because the time
/// of a reply does not show when the write was applied. That case is covered by the sequence
/// numbers that the protected resource gives to each access.
///
/// The times that methods return are accurate to about a microsecond, and are rounded so that they
/// cannot cause a false violation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, FromZeros)]
pub struct Hold {
    /// The operation that held the lock.
    pub op: OpId,
    /// When acquire returned.
    pub start: Nanos,
    /// Index of the lock key.
    pub key: u32,
    /// End of the definite hold minus `start`, rounded down.
    held: u32,
    /// End of the lease minus `start`, rounded down; `i32::MAX` if it has no end or does not fit.
    lease_left: i32,
    /// Time from the acquire call to `start`, rounded down.
    waited: u32,
    /// Time from sending the successful request to `start`, rounded up; `u32::MAX` if it does not
    /// fit.
    since_request: u32,
    /// Time from the end of the hold to the release call, rounded down; `u32::MAX` if release was
    /// never called.
    until_release_call: u32,
    /// Time from the end of the hold to the release reply, rounded up; `u32::MAX` if it never
    /// returned, failed, or does not fit.
    answered: u32,
    /// The sequence number that the resource gave to the first access under this lock; 0 if there
    /// is none or it does not fit.
    pub entered: u32,
    /// Sequence number of the last acknowledged write; 0 if there is none or it does not fit.
    pub wrote: u32,
    /// The sequence number of the last access within the definite hold; 0 if there is none, or if
    /// the trial is local.
    pub last_sequence: u32,
    /// Bits of [`flags`].
    pub flags: u16,
    /// A [`Released`](crate::event::Released) code, or [`NO_RELEASE`].
    pub release: u8,
    /// Whether another operation competed for the lock during this hold. Set once the history is
    /// assembled.
    pub contended: bool,
}

impl Hold {
    /// Extracts the hold of `operation`; `None` if it did not acquire the lock.
    pub fn of(operation: &Operation) -> Option<Self> {
        if operation.acquired != StepOutcome::Ok || operation.acquire_return == 0 {
            return None;
        }

        let start = operation.acquire_return;
        let held = at_most(operation.definite_end.saturating_sub(start) / LENGTH_UNIT, u32::MAX);
        let end = start + Nanos::from(held) * LENGTH_UNIT;

        let until_release_call = if operation.release_call == 0 {
            u32::MAX
        } else {
            rounded_down(operation.release_call.saturating_sub(end))
        };
        let answered = if operation.release.is_none() || operation.release_return == 0 {
            u32::MAX
        } else {
            rounded_up(operation.release_return.saturating_sub(end))
        };

        Some(Self {
            op: operation.op,
            start,
            held,
            lease_left: lease_left(start, operation.valid_until),
            entered: 0,
            wrote: 0,
            last_sequence: 0,
            key: operation.key,
            waited: rounded_down(start.saturating_sub(operation.acquire_call)),
            since_request: rounded_up(start.saturating_sub(operation.request_sent)),
            until_release_call,
            answered,
            flags: operation.flags,
            release: operation.release.map_or(NO_RELEASE, |released| released as u8),
            contended: false,
        })
    }

    /// Adds a release that was called at `call` and never answered.
    #[cfg(any(test, feature = "samples"))]
    #[must_use]
    pub fn with_release_call(self, call: Nanos) -> Self {
        Self { until_release_call: rounded_down(call - self.end()), ..self }
    }

    /// A hold of length zero, with no lease end and no release.
    #[cfg(any(test, feature = "samples"))]
    pub const fn begun(op: OpId, key: u32, start: Nanos) -> Self {
        Self {
            op,
            start,
            held: 0,
            lease_left: i32::MAX,
            entered: 0,
            wrote: 0,
            last_sequence: 0,
            key,
            waited: 0,
            since_request: 0,
            until_release_call: u32::MAX,
            answered: u32::MAX,
            flags: 0,
            release: NO_RELEASE,
            contended: false,
        }
    }

    /// End of the definite hold, or up to a quarter of a microsecond earlier.
    #[inline]
    pub fn end(&self) -> Nanos {
        self.start + Nanos::from(self.held) * LENGTH_UNIT
    }

    /// The end of the lease including recorded renewals, or up to a microsecond earlier; `u64::MAX`
    /// if it has no end. Rounding never makes a lease that was valid at `start` appear expired at
    /// `start`.
    #[inline]
    pub fn valid_until(&self) -> Nanos {
        if self.lease_left == i32::MAX {
            return Nanos::MAX;
        }
        self.start.saturating_add_signed(i64::from(self.lease_left) * LEASE_UNIT)
    }

    /// When acquire was called, or up to a microsecond later.
    #[inline]
    pub fn wait_start(&self) -> Nanos {
        self.start - Nanos::from(self.waited) * UNIT
    }

    /// When the successful request was sent, or up to a microsecond earlier.
    #[inline]
    pub fn request_sent(&self) -> Nanos {
        if self.since_request == u32::MAX {
            return 0;
        }
        self.start.saturating_sub(Nanos::from(self.since_request) * UNIT)
    }

    /// When release was called, or up to a microsecond earlier; `None` if it never was.
    #[inline]
    pub fn release_call(&self) -> Option<Nanos> {
        (self.until_release_call != u32::MAX)
            .then(|| self.end().saturating_add(Nanos::from(self.until_release_call) * UNIT))
    }

    /// Until when it kept other clients waiting: its release call, or else the end of the hold.
    #[inline]
    pub fn occupied_until(&self) -> Nanos {
        self.release_call().unwrap_or(self.end())
    }

    /// When release was answered, or up to a microsecond later; `None` if it never was or failed.
    #[inline]
    pub fn release_return(&self) -> Option<Nanos> {
        (self.answered != u32::MAX)
            .then(|| self.end().saturating_add(Nanos::from(self.answered) * UNIT))
    }

    /// The last known time at which the operation used the lock: the release reply, else the
    /// release call, else the end of the hold.
    #[inline]
    pub fn last_seen(&self) -> Nanos {
        self.release_return().or(self.release_call()).unwrap_or(self.end())
    }

    /// The first and last sequence number at which it certainly held its lock.
    pub fn sequence_range(&self) -> Option<(u32, u32)> {
        (1..=self.last_sequence)
            .contains(&self.entered)
            .then_some((self.entered, self.last_sequence))
    }

    /// Whether it excludes all other holders.
    #[inline]
    pub const fn is_exclusive(&self) -> bool {
        !self.has(flags::SHARED | flags::PERMIT)
    }

    /// Finds the hold in `later` that certainly replaced this one on the server before this one
    /// called release. `margin` gives the maximum clock difference between two operations.
    #[inline]
    pub fn successor<'a>(
        &self,
        later: &'a [Self],
        margin: impl Fn(OpId, OpId) -> Nanos,
    ) -> Option<&'a Self> {
        if !self.is_exclusive() {
            return None;
        }

        let called = self.release_call()?;
        later.iter().take_while(|other| other.start <= called).find(|other| {
            let margin = margin(self.op, other.op);
            other.start.saturating_add(margin) <= called
                && other.request_sent() >= self.start.saturating_add(margin)
                && other.op != self.op
                && other.is_exclusive()
        })
    }

    /// Whether one of the given [`flags`] is set.
    #[inline]
    pub const fn has(&self, flags: u16) -> bool {
        self.flags & flags != 0
    }
}

/// The time from `start` to the end of the lease in microseconds: negative if it had already
/// expired, and at least 1 if it had not.
fn lease_left(start: Nanos, valid_until: Nanos) -> i32 {
    let Some(left) = valid_until.checked_signed_diff(start) else { return i32::MAX };
    let units = left.div_euclid(LEASE_UNIT);
    let units = if left > 0 { units.max(1) } else { units.max(i32::MIN.into()) };
    i32::try_from(units).unwrap_or(i32::MAX)
}

/// Converts `time` to units of [`UNIT`], saturating below the sentinel `u32::MAX`.
fn rounded_down(time: Nanos) -> u32 {
    at_most(time / UNIT, u32::MAX - 1)
}

/// Converts `time` to units of [`UNIT`], or to the sentinel `u32::MAX` if it does not fit.
fn rounded_up(time: Nanos) -> u32 {
    at_most(time.div_ceil(UNIT), u32::MAX)
}

fn at_most(units: u64, limit: u32) -> u32 {
    u32::try_from(units.min(limit.into())).unwrap_or(limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hold_takes_64_bytes() {
        assert_eq!(size_of::<Hold>(), 64);
    }

    #[test]
    fn lease_end_is_rounded_but_never_to_before_the_acquisition() {
        let start = 1_000_000_000_000;
        let hold = |valid_until| {
            let lease_left = lease_left(start, valid_until);
            Hold { lease_left, ..Hold::begun(OpId(1), 0, start) }.valid_until()
        };
        for left in [-2_000_000, -1, 0, 1, 999, 1_001, 2_000_000_000] {
            let valid_until = start.strict_add_signed(left);
            let seems = hold(valid_until);
            assert!(seems.abs_diff(valid_until) < 1_000, "{left}: {seems}");
            assert_eq!(seems <= start, valid_until <= start, "{left}: {seems}");
        }
        assert_eq!(hold(u64::MAX), u64::MAX);
        assert_eq!(hold(start + 3_600_000_000_000), u64::MAX, "an hour does not fit");
        assert!(hold(0) < start);
    }
}
