//! The timeline of a check: the calls of its clients, their traffic, the faults and the key's
//! state.
//!
//! A timeline is a list of [`Step`]s. [`condensed`] shortens it before it is saved, and
//! `essentials` shortens it further for a summary or a diagram. Both keep the requests that
//! `changes` finds may have changed something, by the `meaning` of each step. `from_text` supplies
//! that for old runs.

pub mod changes;
mod from_text;
pub mod meaning;
mod shortening;
pub mod step;
pub mod wire;

pub use shortening::{condensed, essentials};
pub use step::{Kind, Step};
