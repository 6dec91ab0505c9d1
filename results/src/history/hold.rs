//! The interval in which one operation certainly held its lock.

use zerocopy::FromZeros;

use crate::history::event::{Nanos, OpId, StepOutcome, flags};
use crate::history::operation::Operation;

/// Nanoseconds per unit of most times that a hold keeps in 32 bits: they reach 73 minutes.
pub(crate) const UNIT: Nanos = 1024;

/// Nanoseconds per unit of its length, which decides over overlaps of a microsecond: it reaches 18 minutes.
const FINE: Nanos = 250;

/// Nanoseconds per unit of what is left of its lease: it reaches 35 minutes.
const MICRO: i64 = 1_000;

/// What [`Hold::release`] is if the release failed or never returned.
pub const NO_RELEASE: u8 = 255;

/// One granted lock, reduced to what the checkers need: 56 bytes, because there are millions.
///
/// `start..end` is the *definite* hold of `docs/correctness.md`: acquire returned, to release called,
/// the last passed check (a caller that checks), or the last recorded event (a process that died).
/// That a caller that checks wrote later than that shows in the order of the witness's sequence numbers, not here: when
/// an answer was read says nothing about when the write was applied.
/// The times behind methods are kept to about a microsecond, rounded to the side that accuses nobody.
#[derive(Debug, Clone, Copy, PartialEq, Eq, FromZeros)]
pub struct Hold {
    /// Whose.
    pub op: OpId,
    /// Acquire returned.
    pub start: Nanos,
    /// Index of the lock key.
    pub key: u32,
    /// End of the definite hold minus `start`, rounded down.
    held: u32,
    /// Until when the lease is good minus `start`, rounded down; `i32::MAX` if it has no end, or none that fits.
    good_for: i32,
    /// `start` minus acquire called, rounded down.
    waited: u32,
    /// `start` minus request sent, rounded up; `u32::MAX` if it does not fit.
    asked: u32,
    /// Release called minus the end, rounded down; `u32::MAX` if release was never called.
    ran_on: u32,
    /// Release answered minus the end, rounded up; `u32::MAX` if it never was, failed, or does not fit.
    answered: u32,
    /// Sequence number of the witness's first answer under this lock; 0 if there is none, or none that fits.
    pub entered: u32,
    /// Sequence number of the last write that the register confirmed; 0 as above.
    pub wrote: u32,
    /// Bits of [`flags`].
    pub flags: u16,
    /// A [`Released`](crate::history::event::Released) code, or [`NO_RELEASE`].
    pub release: u8,
    /// Whether another operation wanted the lock meanwhile; known once the history is put together.
    pub(crate) contended: bool,
}

impl Hold {
    /// What is left of `operation`; `None` if it was granted nothing.
    pub fn of(operation: &Operation) -> Option<Self> {
        if operation.acquired != StepOutcome::Ok || operation.acquire_return == 0 {
            return None;
        }
        let start = operation.acquire_return;
        let held = at_most(operation.definite_end.saturating_sub(start) / FINE, u32::MAX);
        let end = start + Nanos::from(held) * FINE;
        let called = operation.release_call;
        let answered = if operation.release.is_some() { operation.release_return } else { 0 };
        Some(Self {
            op: operation.op,
            start,
            held,
            good_for: good_for(start, operation.valid_until),
            entered: 0,
            wrote: 0,
            key: operation.key,
            waited: rounded_down(start.saturating_sub(operation.acquire_call)),
            asked: rounded_up(start.saturating_sub(operation.request_sent)),
            ran_on: if called == 0 { u32::MAX } else { rounded_down(called.saturating_sub(end)) },
            answered: if answered == 0 {
                u32::MAX
            } else {
                rounded_up(answered.saturating_sub(end))
            },
            flags: operation.flags,
            release: operation.release.map_or(NO_RELEASE, |released| released as u8),
            contended: false,
        })
    }

    /// The same, given back at `call` to a server that never answered.
    #[cfg(test)]
    pub(crate) fn given_back(self, call: Nanos) -> Self {
        Self { ran_on: rounded_down(call - self.end()), ..self }
    }

    /// One that has only begun.
    #[cfg(test)]
    pub(crate) const fn begun(op: OpId, key: u32, start: Nanos) -> Self {
        Self {
            op,
            start,
            held: 0,
            good_for: i32::MAX,
            entered: 0,
            wrote: 0,
            key,
            waited: 0,
            asked: 0,
            ran_on: u32::MAX,
            answered: u32::MAX,
            flags: 0,
            release: NO_RELEASE,
            contended: false,
        }
    }

    /// End of the definite hold, or up to a quarter of a microsecond earlier.
    #[inline]
    pub fn end(&self) -> Nanos {
        self.start + Nanos::from(self.held) * FINE
    }

    /// Until when the lease is good, renewals included where they say so, or up to a microsecond earlier; `u64::MAX` for
    /// one without end. A lease that was good when it was granted never seems to have ended before.
    #[inline]
    pub fn valid_until(&self) -> Nanos {
        if self.good_for == i32::MAX {
            return Nanos::MAX;
        }
        self.start.saturating_add_signed(i64::from(self.good_for) * MICRO)
    }

    /// When acquire was called, or up to a microsecond later.
    #[inline]
    pub fn wait_start(&self) -> Nanos {
        self.start - Nanos::from(self.waited) * UNIT
    }

    /// When the request that won was sent, or up to a microsecond earlier.
    #[inline]
    pub fn request_sent(&self) -> Nanos {
        if self.asked == u32::MAX {
            return 0;
        }
        self.start.saturating_sub(Nanos::from(self.asked) * UNIT)
    }

    /// When release was called, or up to a microsecond earlier; `None` if it never was.
    #[inline]
    pub fn release_call(&self) -> Option<Nanos> {
        (self.ran_on != u32::MAX)
            .then(|| self.end().saturating_add(Nanos::from(self.ran_on) * UNIT))
    }

    /// When release was answered, or up to a microsecond later; `None` if it never was or failed.
    #[inline]
    pub fn release_return(&self) -> Option<Nanos> {
        (self.answered != u32::MAX)
            .then(|| self.end().saturating_add(Nanos::from(self.answered) * UNIT))
    }

    /// The last moment at which the operation had to do with the lock, as far as is known.
    #[inline]
    pub fn last_seen(&self) -> Nanos {
        self.release_return().or(self.release_call()).unwrap_or(self.end())
    }

    /// Whether it excludes all other holders.
    #[inline]
    pub(crate) const fn is_exclusive(&self) -> bool {
        !self.has(flags::SHARED | flags::PERMIT)
    }

    /// The hold among the `later` ones that certainly replaced this one on the server before it called release. The clocks of
    /// two operations may differ by `margin`.
    #[inline]
    pub(crate) fn successor<'a>(
        &self,
        later: &'a [Self],
        margin: impl Fn(OpId, OpId) -> Nanos,
    ) -> Option<&'a Self> {
        let called = self.release_call().filter(|_| self.is_exclusive())?;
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

/// Units from `start` to the end of a lease, negative if it had ended before; at least one if it was still good.
fn good_for(start: Nanos, valid_until: Nanos) -> i32 {
    let Some(left) = valid_until.checked_signed_diff(start) else { return i32::MAX };
    let units = left.div_euclid(MICRO);
    let units = if left > 0 { units.max(1) } else { units.max(i32::MIN.into()) };
    i32::try_from(units).unwrap_or(i32::MAX)
}

/// Units in `time`, at most what fits beside the mark.
fn rounded_down(time: Nanos) -> u32 {
    at_most(time / UNIT, u32::MAX - 1)
}

/// Units in `time`, or the mark if they do not fit.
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
    fn it_takes_56_bytes() {
        assert_eq!(size_of::<Hold>(), 56);
    }

    #[test]
    fn a_lease_seems_to_end_up_to_a_microsecond_early_but_never_before_its_grant() {
        let start = 1_000_000_000_000;
        let hold = |valid_until| {
            let good_for = good_for(start, valid_until);
            Hold { good_for, ..Hold::begun(OpId(1), 0, start) }.valid_until()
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
