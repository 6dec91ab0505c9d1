//! How fast a lock of ours is beside its original, so that nobody takes the figures of one for those of the other.

use std::fmt::{self, Display, Formatter};

/// What `scripts/perf/original.sh` measured of a strategy and its original, on the same server.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Calibration {
    /// The original with its version.
    pub original: &'static str,
    /// Grants per second of ours for each of the original's, 16 workers of one instance on a lock each.
    pub own_locks: f64,
    /// The same, 4 instances of 4 workers on one lock.
    pub one_lock: f64,
    /// When, and on what machine.
    pub measured: &'static str,
}

impl Display for Calibration {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Self { original, own_locks, one_lock, measured } = self;
        write!(
            f,
            "lockbench's client reached {own_locks:.1} times the throughput of {original} with 16 workers on separate locks, \
             and {one_lock:.1} times with 4 x 4 workers on one lock ({measured})"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_names_the_original_and_both_factors() {
        let calibration = Calibration {
            original: "Redisson 4.8.0",
            own_locks: 1.5,
            one_lock: 2.0,
            measured: "2026-12-17, 2 cores",
        };
        assert_eq!(
            calibration.to_string(),
            "lockbench's client reached 1.5 times the throughput of Redisson 4.8.0 with 16 workers on separate locks, \
             and 2.0 times with 4 x 4 workers on one lock (2026-12-17, 2 cores)"
        );
    }
}
