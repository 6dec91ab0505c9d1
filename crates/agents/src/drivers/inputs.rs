//! The environment variables and configuration files that drivers (the processes that run real
//! client libraries) get from the controller (the main lockbench process). A saved plan holds only
//! references to them, not their values.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Holds secrets, so it is never saved and does not implement `Debug`.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct DriverInputs {
    /// Maps each value in a driver's `env` option, as written in the scenario, to that value with
    /// its variables expanded.
    pub values: BTreeMap<String, String>,
    /// The Redisson settings in each file named by a driver's `config` option, by its path on the
    /// controller's host.
    pub configs: BTreeMap<String, String>,
    /// The secrets that occur in `values` and `configs`.
    pub secrets: Vec<String>,
}

impl DriverInputs {
    /// The expanded environment variables for a driver with this `env` option.
    pub(super) fn environment<'a>(
        &'a self,
        env: &'a BTreeMap<String, String>,
    ) -> Vec<(&'a String, &'a String)> {
        env.iter().map(|(name, value)| (name, self.values.get(value).unwrap_or(value))).collect()
    }
}
