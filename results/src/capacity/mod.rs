//! Capacity search: finds the highest arrival rate at which a lock meets its latency SLO.
//!
//! A probe is one trial of the search, at one arrival rate. The next probe and the final result are
//! pure functions of the saved probes.

mod bottleneck;
mod demand;
mod pool;
mod probe;
mod saved;
mod search;
pub(crate) mod settings;
mod sizing;
pub(crate) mod timing;
mod usl;

pub use probe::{NextProbe, PROBE_FILE};
pub use saved::{attach, next_probe, next_trial};
pub use settings::{Lease, Settings, Shape, WORKERS_MAX};

#[cfg(test)]
mod tests;
