//! The timeline of a check: the calls of its clients, their traffic, the faults and the key's state.

pub(crate) mod changes;
mod shortening;
mod step;

pub use shortening::condensed;
pub(crate) use shortening::essentials;
pub use step::{Kind, Step};
