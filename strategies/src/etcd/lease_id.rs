//! Lease ids that carry the id of their process, because etcd does not record who owns a lease.

use std::hash::{BuildHasher as _, RandomState};

/// The number of random bits below the process id. A process id has at most 22 bits, so the lease
/// id stays positive.
const RANDOM_BITS: u32 = 41;

pub(super) fn next() -> i64 {
    let random = RandomState::new().hash_one(()) >> (u64::BITS - RANDOM_BITS);
    (i64::from(std::process::id()) << RANDOM_BITS) | random.cast_signed()
}

/// The process that created `lease`.
pub const fn process(lease: i64) -> i64 {
    lease >> RANDOM_BITS
}
