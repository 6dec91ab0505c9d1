//! Items for the other crates of this workspace. They are not part of the released API.

pub mod address;
pub mod application;
pub mod homes;
pub mod sql;
