//! The host's wall clock, which Java Redisson passes to its scripts.

use nix::time::{ClockId, clock_gettime};

/// Milliseconds since 1970.
pub(crate) fn now() -> i64 {
    let time = clock_gettime(ClockId::CLOCK_REALTIME).expect("CLOCK_REALTIME always exists");
    time.tv_sec() * 1_000 + time.tv_nsec() / 1_000_000
}
