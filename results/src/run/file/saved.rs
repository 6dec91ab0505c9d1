//! A run as `run.json` has it.

use schemars::JsonSchema;
use serde::Serialize;

use crate::run::RunResult;
use crate::run::file::messages::Messages;

/// The complete result of a run.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "RunResult")]
pub struct SavedRun<'r> {
    #[serde(flatten)]
    run: &'r RunResult,
    /// The code and the values of each warning, gate reason, note and other message, by its English text.
    #[serde(default, skip_serializing_if = "Messages::is_empty")]
    messages: Messages,
}

impl RunResult {
    /// The run as `run.json` has it.
    pub fn saved(&self) -> SavedRun<'_> {
        SavedRun { run: self, messages: self.messages() }
    }
}
