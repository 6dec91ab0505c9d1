//! Statistics that know nothing of locks.

pub mod change_points;
pub(crate) mod median;
pub mod percentiles;
pub mod rate;
