//! The neighbour: a light client that sends periodic requests (probes) to the lock server, to
//! measure how the lock traffic affects the server's other users.

use std::time::Duration;

use serde::Serialize;

/// The highest probe rate per second. A faster probe would add significant load itself.
pub const MOST: f64 = 1_000.0;

/// How the lock's server is probed.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Neighbour {
    /// Probes per second.
    pub rate: f64,
    /// How long to probe before each trial's load starts, as a baseline.
    pub quiet: Duration,
}
