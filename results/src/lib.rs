//! Histories, checkers, figures, gates and reports.
//!
//! From a recording to a verdict: [`history_writer`] appends [events](event) to a file that survives the death of its
//! process, in the format that [`history`] describes; [`history_reader`] reads it back whatever state it is in;
//! [`assemble`] puts [operations](operation) together again and keeps of each grant a [`hold`]; the [`checkers`] are
//! pure functions from that [history](checker::History) to [findings](verdict::Finding).
//!
//! From a verdict to a decision: [`judgement`] judges a saved trial and keeps its [`figures`] and [latencies](latency);
//! [`cell_summary`] makes the trials of a cell one entry of a [`run`]; [`gate`]s decide over it, [`reporters`] show it.

pub mod analysis;
pub mod check;
pub mod checkers;
pub mod comparison;
mod compat;
pub mod fs;
pub mod gate;
pub mod history;
pub mod metrics;
pub mod report;
pub mod run;
pub mod stats;
pub mod summary;
pub mod text;
pub mod trace;
pub mod workload;

#[doc(hidden)]
pub use compat::*;
