//! What the runner needs for a capacity search.

pub use crate::capacity::timing::Timing;
