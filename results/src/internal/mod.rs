//! Items for the other crates of this workspace. They may change in any release.

pub mod audit;
pub mod capacity;
pub mod comparison;
pub mod extension;
pub mod findings;
pub mod gates;
pub mod http;
pub mod messages;
pub mod trials;
