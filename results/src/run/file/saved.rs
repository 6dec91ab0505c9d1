//! A run with the fields of `run.json` that `RunResult` lacks.

use std::borrow::Cow;

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::audit::Finding;
use crate::run::RunResult;
use crate::run::choice::Choice;
use crate::run::extension::advice::{Advice, Experiment};
use crate::run::extension::changes::{RuleChange, RuleChanges};
use crate::run::extension::environment::AuditFindings;
use crate::run::extension::keyed::Extension;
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
    /// Which lock to use; only in runs of `lockbench choose`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Choice")]
    choice: Option<Value>,
    /// One entry per rule against a base and compared cell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<RuleChange>")]
    changes: Option<Value>,
    /// One entry for each cell on which remedies were tried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<Experiment>")]
    advice: Option<Value>,
    /// The code and the values of each warning, gate reason, note and other message, by its English text.
    #[serde(default, skip_serializing_if = "Messages::is_empty")]
    messages: Messages,
}

impl RunResult {
    /// The run as `run.json` has it.
    pub(crate) fn saved(&self) -> SavedRun<'_> {
        let mut run = Cow::Borrowed(self);
        let audit = lift::<AuditFindings>(&mut run);
        let choice = lift::<Choice>(&mut run);
        let changes = lift::<RuleChanges>(&mut run);
        let advice = lift::<Advice>(&mut run);
        SavedRun { run, audit, choice, changes, advice, messages: self.messages() }
    }
}

/// Removes a value of the top level from the environment of `run`, which is cloned only if it has
/// that value.
fn lift<T: Extension>(run: &mut Cow<'_, RunResult>) -> Option<Value> {
    if T::is_in(&run.environment) { T::take(&mut run.to_mut().environment) } else { None }
}
