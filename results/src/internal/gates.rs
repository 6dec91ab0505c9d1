//! Rules against a base, with the changes that they measured.

pub use crate::gate::rulings::{apply, mark_implied};
pub use crate::report::gates::{listing, unenforced_slo};
