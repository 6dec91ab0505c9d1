//! The families of a captured service, and the steps by which a request takes one lock inside another.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use zerocopy::little_endian::U32;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout};

/// The one workload that replays the steps of a request, and tells the families apart.
pub const SERVICE_WORKLOAD: &str = "lock-only";

/// The most keys of a family whose popularity is kept.
pub const HOTTEST_MAX: usize = 16;

/// The stored key of a release.
const RELEASE: u32 = u32::MAX;

/// The locks of a capture whose names differ only in an id.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Family {
    /// Its pattern, as `profile` shows it.
    pub name: String,
    /// The acquires of its locks.
    pub uses: u64,
    /// Its most used keys in that order, each with its acquires.
    pub hottest: Vec<(u32, u32)>,
    /// Whether any of its locks is taken inside another.
    pub is_inner: bool,
    /// Whether its clients were denied, and did not try again.
    pub tries_once: bool,
    /// Whether a request that is denied goes on without the lock.
    pub is_optional: bool,
}

/// One acquire or release of a request. Its 16 bytes are also its record in a file.
///
/// The first step of a request acquires its outermost lock. No step releases that: the request does so when
/// it has done the rest of its work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout)]
#[repr(C)]
pub struct Step {
    pub(super) arrival: U32,
    pub(super) key: U32,
    family: U32,
    pub(super) work_us: U32,
}

impl Step {
    /// Acquires the `key` of the family with this index, after `work_us` of work.
    pub fn acquire(key: u32, family: u32, work_us: u32) -> Self {
        Self { arrival: U32::ZERO, key: key.into(), family: family.into(), work_us: work_us.into() }
    }

    /// Releases the latest lock, after `work_us` of work.
    pub fn release(work_us: u32) -> Self {
        Self::acquire(RELEASE, 0, work_us)
    }

    /// The key that it acquires; `None` for a release.
    pub fn key(self) -> Option<u32> {
        Some(self.key.get()).filter(|key| *key != RELEASE)
    }

    /// The index of the family of that key.
    pub const fn family(self) -> usize {
        self.family.get() as usize
    }

    /// The work since the step before it.
    pub fn work(self) -> Duration {
        Duration::from_micros(self.work_us.get().into())
    }
}
