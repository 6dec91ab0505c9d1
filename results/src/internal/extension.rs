//! Typed access to the values that plans and runs carry as JSON.

pub use crate::capacity::settings::SearchSettings;
pub use crate::run::extension::keyed::{Extension, Malformed};
pub use crate::run::extension::over_time::Objective;
pub use crate::run::extension::scenario::{
    AuditSettings, Exploration, Gated, Invocation, RunSettings,
};
pub use crate::stats::rank::Rank;

/// Checks the types of the values that the command line added to a saved `scenario`.
pub fn validate(scenario: &serde_json::Value) -> Result<(), Malformed> {
    RunSettings::validate(scenario)?;
    crate::capacity::searched::Searched::get(scenario)?;
    crate::run::extension::choice::ChoiceSettings::get(scenario)?;
    SearchSettings::get(scenario).map(drop)
}
pub use crate::run::extension::workload::Isolation;
