//! Combines the trials of a cell into its result.
//!
//! A cell is one combination of strategy, workload, load and fault; a trial is one repetition of
//! it.
//!
//! `CellSummary` takes the checked trials one at a time. It merges their latency histograms, and
//! records the value of each compared metric in `CellResult::per_trial`, where the index of a value
//! identifies its trial. When it finishes, `cell_verdict` merges the findings and derives the
//! verdict. Counts are summed over all trials, but rates come only from those that ran for their
//! whole window. `steadiness` adds a note if the rate changed within or across the trials.

mod cell_cost;
pub mod cell_summary;
pub(crate) mod cell_verdict;
mod limit;
mod over_time;
mod serving;
pub(crate) mod steadiness;
pub(crate) mod trial_costs;
