//! Capacity search. The next probe and the answer are pure functions of the saved probes.

mod bottleneck;
mod probe;
mod saved;
mod search;
mod settings;
mod sizing;
mod usl;

pub use probe::PROBE_FILE;
pub use saved::{attach, next_probe};
pub use settings::{Lease, Settings, Shape, WORKERS_MAX};

#[cfg(test)]
mod tests;
