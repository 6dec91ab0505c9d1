//! One try for a lock, and once `retries` has joined those, one request with all its tries.

use itertools::Itertools as _;

/// One in this many waits may be mistaken.
const WAITS_PER_OUTLIER: usize = 25;

/// All requests of a capture are in memory at once, so it has only 32 bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Request {
    /// The digest of its key.
    pub(super) key: u64,
    /// Its first try, in microseconds since 1970.
    pub(super) asked_us: i64,
    /// A digest of its owner.
    pub(super) owner: u32,
    /// The time from its first try to its last. For a try, the time since its key became free.
    pub(super) wait_us: u32,
    /// The time from its last try to its release, or to the last moment that it was seen holding.
    pub(super) hold_us: u32,
    /// The index of its family.
    pub(super) family: u16,
    /// The index of its capture.
    pub(super) node: u8,
    pub(super) fate: Fate,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fate {
    Released,
    /// It was released with little of its lease left.
    ReleasedNarrowly,
    /// It was released after its lease had ended.
    ReleasedLate,
    /// Its lease ended, and no release was seen.
    Expired,
    /// It was still held at the end of the capture.
    Open,
    /// Its last try was denied.
    Denied,
    /// It is only a release, whose hold began before the capture.
    Earlier,
    /// It is a denied try that another has followed.
    Repeated,
}

impl Request {
    /// Whether its first try is in the capture.
    pub(super) fn is_arrival(&self) -> bool {
        self.fate != Fate::Earlier
    }

    pub(super) fn has_acquired(&self) -> bool {
        self.fate < Fate::Denied
    }

    /// Its hold, if both ends were seen.
    pub(super) const fn hold_us(&self) -> Option<u32> {
        match self.fate {
            Fate::Released | Fate::ReleasedNarrowly | Fate::ReleasedLate => Some(self.hold_us),
            _ => None,
        }
    }

    /// The moment of its last try.
    pub(super) fn acquired_us(&self) -> i64 {
        self.asked_us + i64::from(self.wait_us)
    }

    /// The last moment at which it was seen.
    pub(super) fn ended_us(&self) -> i64 {
        self.acquired_us() + i64::from(self.hold_us)
    }
}

/// The time from `from_us` to `to_us`, up to 71 minutes. The clock of a server can step back.
pub(super) fn between(from_us: i64, to_us: i64) -> u32 {
    (to_us - from_us).max(0).try_into().unwrap_or(u32::MAX - 1).min(u32::MAX - 1)
}

pub(super) fn percentile_ms(sorted_us: &[u32], percent: usize) -> Option<f64> {
    let rank = (sorted_us.len() * percent).div_ceil(100).checked_sub(1)?;
    Some(f64::from(sorted_us[rank]) / 1e3)
}

/// The longest wait among `requests`, without the few that may be two requests of one thread: at most
/// this many `outliers`.
pub(super) fn longest_wait_us(requests: &[Request], outliers: usize) -> u32 {
    let waits = requests.iter().map(|it| it.wait_us).filter(|wait_us| *wait_us > 0);
    let sorted = waits.sorted_unstable().collect_vec();
    sorted.iter().rev().nth(outliers.min(sorted.len() / WAITS_PER_OUTLIER)).copied().unwrap_or(0)
}
