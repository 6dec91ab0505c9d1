//! Expands the axes of a scenario into cells.

pub mod cells;
mod control_pace;
pub mod controls;
pub mod entries;
pub mod expansion;
pub mod homes;
pub mod names;
pub mod pairs;
pub mod versions;
pub(super) mod warnings;
