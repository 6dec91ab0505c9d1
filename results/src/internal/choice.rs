//! The plan and the answer of `lockbench choose`.

pub use crate::run::choice::Choice;
pub use crate::run::extension::choice::{
    ChoiceSettings, ChoiceTest, Deployment, ISOLATIONS_MIN, Incident, NO_DOUBLE_GRANTS,
};

/// Whether `gate` applies to the cell `head`: its conditions match, and its metric means something
/// there.
pub fn concerns(gate: &crate::gate::Gate, head: &crate::run::cell::CellHead) -> bool {
    gate.concerns(head)
}
