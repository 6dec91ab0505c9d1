//! What a grant costs.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What a grant costs, everything included that the window saw.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Cost {
    /// Commands that the lock's server executed.
    pub commands_per_grant: Option<f64>,
    /// Bytes in and out of the lock's server.
    pub bytes_per_grant: Option<f64>,
    /// CPU time of all agents.
    pub agent_cpu_us_per_grant: Option<f64>,
    /// CPU time of the lock's server.
    pub server_cpu_us_per_grant: Option<f64>,
    /// How often the lock's servers, all together, had their log put on the disk.
    #[serde(default)]
    pub syncs_per_grant: Option<f64>,
    /// How long they waited for the disk meanwhile.
    #[serde(default)]
    pub sync_us_per_grant: Option<f64>,
    /// How often they told a client of a change that it had watched for.
    #[serde(default)]
    pub watches_per_grant: Option<f64>,
}
