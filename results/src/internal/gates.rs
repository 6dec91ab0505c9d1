//! Rules against a base, with the changes that they measured.

pub use crate::comparison::column::comparable;
pub use crate::gate::rulings::{apply, mark_implied};
pub use crate::report::gates::{listing, unenforced_slo};

/// Whether `gate` is decided by an audit.
pub fn needs_audit(gate: &crate::gate::Gate) -> bool {
    gate.needs_audit()
}
