//! The sleeps of a polling lock between its acquire attempts, as a `Finish` event carries them.

use std::time::Duration;

/// The low bits of the packed form hold the total length, and the bits above them the count.
const TOTAL_BITS: u32 = 48;
const TOTAL_US_MAX: u64 = (1 << TOTAL_BITS) - 1;

/// The sleeps of one operation between its acquire attempts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Sleeps {
    /// Their number, which saturates.
    pub count: u16,
    /// Their total measured length, in microseconds.
    pub total_us: u64,
}

impl Sleeps {
    /// These sleeps and one more of `length`.
    #[must_use]
    pub fn and_one(self, length: Duration) -> Self {
        let length_us = u64::try_from(length.as_micros()).unwrap_or(u64::MAX);
        Self {
            count: self.count.saturating_add(1),
            total_us: self.total_us.saturating_add(length_us),
        }
    }

    /// The `seq` of a `Finish` event. It is 0 without sleeps.
    #[inline]
    pub fn pack(self) -> u64 {
        (u64::from(self.count) << TOTAL_BITS) | self.total_us.min(TOTAL_US_MAX)
    }

    /// Decodes the `seq` of a `Finish` event.
    #[inline]
    pub const fn unpack(seq: u64) -> Self {
        Self { count: (seq >> TOTAL_BITS) as u16, total_us: seq & TOTAL_US_MAX }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_count_is_packed_above_the_total() {
        let sleeps =
            Sleeps::default().and_one(Duration::from_millis(5)).and_one(Duration::from_millis(7));
        assert_eq!(sleeps.pack(), 0x0002_0000_0000_0000 + 12_000);
        assert_eq!(Sleeps::unpack(sleeps.pack()), sleeps);
        assert_eq!(Sleeps::default().pack(), 0);
    }

    #[test]
    fn neither_part_overflows_into_the_other() {
        let many = Sleeps { count: u16::MAX, total_us: 1 }.and_one(Duration::from_micros(1));
        assert_eq!(Sleeps::unpack(many.pack()), Sleeps { count: u16::MAX, total_us: 2 });

        let long = Sleeps::default().and_one(Duration::MAX);
        assert_eq!(Sleeps::unpack(long.pack()), Sleeps { count: 1, total_us: TOTAL_US_MAX });
    }
}
