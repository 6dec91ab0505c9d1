//! A run with the fields of `run.json` that `RunResult` lacks.

use std::borrow::Cow;

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::audit::Finding;
use crate::run::RunResult;
use crate::run::extension::changes::{RuleChange, RuleChanges};
use crate::run::extension::environment::AuditFindings;
use crate::run::extension::keyed::Extension as _;
use crate::run::file::messages::Messages;

/// The complete result of a run.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "RunResult")]
pub(crate) struct SavedRun<'r> {
    #[serde(flatten)]
    run: Cow<'r, RunResult>,
    /// One entry per lock and tested property; only in runs of `lockbench audit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<Finding>")]
    audit: Option<Value>,
    /// One entry per rule against a base and compared cell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<RuleChange>")]
    changes: Option<Value>,
    /// The code and the values of each warning, gate reason, note and other message, by its English text.
    #[serde(default, skip_serializing_if = "Messages::is_empty")]
    messages: Messages,
}

impl RunResult {
    /// The run as `run.json` has it.
    pub(crate) fn saved(&self) -> SavedRun<'_> {
        // These values move from the environment to the top level. The run is cloned only if it has
        // one of them.
        let mut run = Cow::Borrowed(self);
        let mut audit = None;
        if AuditFindings::is_in(&self.environment) {
            audit = AuditFindings::take(&mut run.to_mut().environment);
        }
        let mut changes = None;
        if RuleChanges::is_in(&self.environment) {
            changes = RuleChanges::take(&mut run.to_mut().environment);
        }

        SavedRun { run, audit, changes, messages: self.messages() }
    }
}
