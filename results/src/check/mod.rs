//! Checks and measures one saved trial.

pub mod advice;
mod attribution;
mod consistency;
pub(crate) mod failures;
mod fairness;
mod faulted;
pub mod figures;
pub(crate) mod handoff;
pub mod hdr_log;
mod hosts;
mod impact;
pub mod judgement;
pub mod neighbour;
mod opportunity;
pub(crate) mod recovery;
pub(crate) mod series;
pub mod trial_result;
