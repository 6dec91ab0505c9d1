//! A message as a code with values.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Whether the value named `variable` is itself a message.
pub(super) fn is_message(variable: &str) -> bool {
    variable.starts_with("what") || variable.starts_with("why")
}

/// A message, independent of its language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "CodedMessage")]
pub struct Message {
    /// Identifies the message, and stays when its wording changes.
    pub(super) code: String,
    /// The values in the message, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) values: BTreeMap<String, Value>,
}

/// A value in a message: text that is the same in every language, or another message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "MessageValue")]
pub(super) enum Value {
    Text(String),
    Message(Message),
}
