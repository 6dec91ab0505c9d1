//! What the drivers of a run take from the controller's environment and files. A plan only refers to it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// It holds secrets, so it is never saved and has no `Debug`.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct DriverInputs {
    /// Each value of an `env` as it is written, and with its variables expanded.
    pub(crate) values: BTreeMap<String, String>,
    /// The text of each `config`, by its path on the controller.
    pub(crate) configs: BTreeMap<String, String>,
    /// The secrets in both.
    pub(crate) secrets: Vec<String>,
}

impl DriverInputs {
    /// The variables of a driver with this `env`.
    pub(super) fn environment<'a>(
        &'a self,
        env: &'a BTreeMap<String, String>,
    ) -> Vec<(&'a String, &'a String)> {
        env.iter().map(|(name, value)| (name, self.values.get(value).unwrap_or(value))).collect()
    }
}
