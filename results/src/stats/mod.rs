//! General statistics, independent of locks.
//!
//! The modules work on plain numbers. `ratios` estimates a change from pairs of trials, for
//! comparisons, regression rules and rankings. `change_points` finds the shifts in a series of
//! runs, for trends. `rate` and `percentiles` define the `Rate` and `Percentiles` values that
//! `run.json` saves.

pub mod change_points;
pub mod intervals;
pub(crate) mod margins;
pub(crate) mod mean;
pub(crate) mod median;
pub mod percentiles;
pub mod rate;
pub(crate) mod ratios;
