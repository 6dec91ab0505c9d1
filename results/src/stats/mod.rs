//! General statistics, independent of locks.
//!
//! The modules work on plain numbers. `ratios` estimates a change from pairs of trials, for
//! comparisons, regression rules and rankings. `change_points` finds the steps in a series of
//! runs, and `drift` its slopes, for trends. `rate` and `percentiles` define the `Rate` and `Percentiles` values that
//! `run.json` saves.

pub mod change_points;
pub(crate) mod drift;
pub mod intervals;
pub mod margins;
pub(crate) mod mean;
pub mod median;
pub mod percentiles;
pub mod rate;
pub mod ratios;

/// The fewest trials with which strategies are ranked.
pub const RANKED_TRIALS_MIN: usize = 3;

/// If an event never occurs in this many independent `opportunities`, its probability is below the result
/// with 95% confidence.
pub fn rule_of_three(opportunities: u64) -> f64 {
    (3.0 / opportunities as f64).min(1.0)
}
