//! General statistics, independent of locks.

pub mod change_points;
pub mod intervals;
pub(crate) mod median;
pub mod percentiles;
pub mod rate;
pub(crate) mod ratios;
