//! The throughput of lockbench's Rust clients relative to the upstream libraries that they imitate.
//! It is reported so that a lockbench result is not mistaken for the upstream library's.

use std::fmt::{self, Display, Formatter};

/// A comparison of a strategy with its upstream library on the same server, measured by
/// `scripts/perf/original.sh`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Calibration {
    /// Name and version of the upstream library.
    pub original: &'static str,
    /// Throughput relative to upstream, with 16 workers in one instance, each on its own lock.
    pub own_locks: f64,
    /// Throughput relative to upstream, with 4 instances of 4 workers on one lock.
    pub one_lock: f64,
    /// Date and machine of the measurement.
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
    fn display_names_the_library_and_both_ratios() {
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
