//! Histories, checkers, metrics, gates and reports.
//!
//! A [`history`] records events in files that survive a crash. [`analysis`] rebuilds operations
//! from them, and the [`checkers`] are pure functions from operations to findings. [`check`] runs
//! both steps for a saved trial, [`summary`] combines trials into the cells (benchmark
//! configurations) of a [`run`], a [`gate`] applies pass/fail thresholds to the run, and [`report`]
//! renders it.

pub mod advice;
pub mod analysis;
pub mod arrivals;
pub mod audit;
pub mod capacity;
mod cause;
pub mod check;
pub mod checkers;
mod choice;
pub mod comparison;
pub mod evidence;
pub mod fs;
pub mod gate;
pub mod history;
pub mod hosts;
pub mod http;
pub mod metrics;
mod migrate;
mod order;
mod paging;
pub mod period;
pub mod report;
pub mod run;
pub mod stats;
pub mod summary;
pub mod text;
pub mod trace;
pub mod workload;
