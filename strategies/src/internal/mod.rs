//! Items that other crates of this workspace need. They are no part of the released API.

pub mod sql;
