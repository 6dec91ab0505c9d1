//! Faults under load.

mod clocks;
mod fencing;
mod killed_runs;
mod links;
mod network;
pub(super) mod opportunities;
mod processes;
mod sequences;
