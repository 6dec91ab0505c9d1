//! A message as a code with values.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::lang::Lang;
use crate::message::catalogue;

/// Whether the value named `variable` is itself a message.
pub(super) fn is_message(variable: &str) -> bool {
    variable.starts_with("what") || variable.starts_with("why")
}

/// A message, independent of its language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "CodedMessage")]
pub struct Coded {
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
    Message(Coded),
}

impl Coded {
    /// Whether this message, or one nested in its values, has this `code`.
    pub(super) fn contains(&self, code: &str) -> bool {
        let inner = |value: &Value| matches!(value, Value::Message(inner) if inner.contains(code));
        self.code == code || self.values.values().any(inner)
    }

    /// The text in `lang`; `None` if this build does not know the code or needs other values.
    pub(super) fn text(&self, lang: Lang) -> Option<String> {
        let values = self.values.iter().map(|(name, value)| match value {
            Value::Text(text) => Some((name.as_str(), text.clone())),
            Value::Message(message) => Some((name.as_str(), message.text(lang)?)),
        });
        catalogue::render(lang, &self.code, values.collect::<Option<Vec<_>>>()?.into_iter())
    }
}
