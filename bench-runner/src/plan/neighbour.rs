//! The probe that measures what the locks do to other users of their server.

use std::time::Duration;

use serde::Serialize;

/// More often than this per second it would be a load of its own.
pub const MOST: f64 = 1_000.0;

/// How the lock's server is probed.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Neighbour {
    /// How often, per second.
    pub rate: f64,
    /// How long before the load of each trial, for comparison.
    pub quiet: Duration,
}
