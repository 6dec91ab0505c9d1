//! The plan and the answer of `lockbench choose`.

pub use crate::run::choice::Choice;
pub use crate::run::extension::choice::{
    ChoiceSettings, ChoiceTest, Deployment, ISOLATIONS_MIN, Incident, LockFree, NO_DOUBLE_GRANTS,
    NO_LOCK,
};

/// Whether `gate` applies to the cell `head`: its conditions match, and its metric means something
/// there.
pub fn concerns(gate: &crate::gate::Gate, head: &crate::run::cell::CellHead) -> bool {
    gate.concerns(head)
}

/// Whether `cell` is a test that was planned in case it is needed, and has not run.
pub fn is_unneeded(cell: &crate::run::CellResult) -> bool {
    cell.trials == 0 && ChoiceTest::of_cell(&cell.head).is_some_and(ChoiceTest::is_on_demand)
}
