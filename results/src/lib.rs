//! Checks, metrics, gates and decisions.
//!
//! [`analysis`] rebuilds operations from the events of a history, and the [`checkers`] are pure
//! functions from operations to findings. [`check`] runs both steps for a saved trial, [`summary`]
//! combines trials into the cells (benchmark configurations) of a [`run`], and a [`gate`] applies
//! pass/fail thresholds to the run.

pub mod advice;
pub mod analysis;
pub mod audit;
pub mod capacity;
pub mod cause;
pub mod check;
pub mod checkers;
pub mod choice;
pub mod comparison;
pub mod evidence;
pub mod gate;
pub mod http;
pub mod metrics;
mod migrate;
pub mod run;
pub mod stats;
pub mod summary;
pub mod workload;
