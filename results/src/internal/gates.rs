//! Rules against a base, with the changes that they measured.

pub use crate::gate::rulings::{align, apply, mark_implied};
pub use crate::report::gates::listing;
