//! Capacity search: finds the highest arrival rate at which a lock meets its latency SLO.
//!
//! A probe is one trial of the search, at one arrival rate. The next probe and the final result are
//! pure functions of the saved probes.
//!
//! The runner calls `next_trials` until the search of a cell is finished, and `attach` to put the
//! results into the run. Both load the saved trials as `Probe`s, each with the resource that
//! limited it (`limit`), and replay the search over them. `Replay` estimates and confirms the
//! rate: after the first probe, `offline` predicts it, and `correction` moves that prediction to
//! what the probes measure. If there is a target rate, `sizing` then predicts and verifies the
//! configuration that it needs, with `splits` for a capture. A step that lacks a probe returns the load of that probe as `Err`,
//! which becomes the next trial, and `wave` adds those that can run beside it. `usl` fits a
//! scalability model to cells that differ only in their number of workers.
//!
//! A replay or a crowd is searched by its mean rate too, which `searched` converts to a multiple.

mod bounds;
mod correction;
pub mod demand;
mod explanation;
pub mod forecast;
pub mod lease;
mod limit;
pub mod offline;
mod pool;
mod probe;
mod saved;
mod scope;
mod search;
pub mod searched;
pub mod sizing;
mod splits;
pub mod timing;
mod usl;
mod wave;

pub use correction::EXCESS_MAX;
pub use history::trial_files::PROBE_FILE;
pub use probe::NextProbe;
pub use saved::{attach, next_trials};

#[cfg(any(test, feature = "samples"))]
pub mod sample;
#[cfg(test)]
mod tests;
