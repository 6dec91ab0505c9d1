//! Combines the trials of a cell into its result.
//!
//! A cell is one combination of strategy, workload, load and fault; a trial is one repetition of
//! it.

mod cell_cost;
pub mod cell_summary;
pub(crate) mod cell_verdict;
mod serving;
pub(crate) mod steadiness;
pub(crate) mod trial_costs;
