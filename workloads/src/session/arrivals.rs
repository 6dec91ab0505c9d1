//! What decides how long the current operation works.

use std::sync::Arc;

use history::arrivals::visits::Visits;

/// The arrivals of a trial, and the one that a session is working on.
#[derive(Default)]
pub(super) struct Arrivals {
    /// The trial's seed.
    pub(super) seed: u64,
    /// The trial's listed arrivals. Their own work overrides the option of the workload.
    pub(super) visits: Option<Arc<Visits>>,
    /// The number of the current operation's arrival.
    pub(super) current: u64,
}
