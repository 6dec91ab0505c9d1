//! Combines the trials of a cell into its result.

pub mod cell_summary;
pub(crate) mod cell_verdict;
mod serving;
pub(crate) mod steadiness;
pub(crate) mod trial_costs;
