//! The settings of an audit, which its plan carries.

use results::run::audit::AUDIT;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use wildmatch::WildMatch;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Settings {
    /// What to audit, as given on the command line.
    pub(crate) target: String,
    /// The pattern of the properties to test; all if `None`.
    pub(crate) only: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) explore: Option<Exploration>,
}

/// The settings of `--explore`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Exploration {
    /// The time for all locks together.
    pub(crate) seconds: u64,
    pub(crate) seed: u64,
}

impl Settings {
    /// The settings in the `effective` scenario of a plan; `None` if it is not an audit.
    pub(crate) fn of(effective: &Value) -> Option<Self> {
        Self::deserialize(&effective[AUDIT]).ok()
    }

    pub(crate) fn selects(&self, property: &str) -> bool {
        self.only.as_ref().is_none_or(|it| WildMatch::new(it).matches(property))
    }
}
