//! Checks and measures one saved trial.

pub mod advice;
mod attribution;
pub(crate) mod check_errors;
pub mod checked_trial;
pub mod collector;
mod consistency;
pub(crate) mod failures;
mod fairness;
mod faulted;
pub mod fresh_client;
pub(crate) mod handoff;
pub mod hdr_log;
mod hosts;
mod impact;
pub mod neighbour;
mod opportunity;
pub(crate) mod recovery;
pub(crate) mod series;
pub mod trial_result;
mod unserved;

#[doc(hidden)]
pub use {checked_trial as judgement, collector as figures};
