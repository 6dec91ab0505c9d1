//! Items for the other crates of this workspace. They may change in any release.
//!
//! A `pub` item anywhere else in this crate becomes part of the released API. So what only the
//! workspace needs is defined in a private module and re-exported here, or wrapped in a function
//! here. There is one file for each topic.

pub mod address;
pub mod application;
pub mod ceiling;
pub mod homes;
pub mod lease;
pub mod remedies;
pub mod sql;
