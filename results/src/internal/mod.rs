//! Items for the other crates of this workspace. They may change in any release.
//!
//! A `pub` item anywhere else in this crate becomes part of the released API. So what only the
//! workspace needs is defined in a private module and re-exported here, or wrapped in a function
//! here if it is a private method of a released type. There is one file for each topic.

pub mod advice;
pub mod arrivals;
pub mod audit;
pub mod capacity;
pub mod choice;
pub mod comparison;
pub mod extension;
pub mod findings;
pub mod gates;
pub mod http;
pub mod messages;
pub mod period;
pub mod profile;
pub mod stops;
pub mod trials;
pub mod words;
