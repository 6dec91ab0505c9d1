//! The cost of an acquisition.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Cost per acquisition, including all activity in the measured window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Cost {
    /// Commands that the lock's server executed.
    pub commands_per_grant: Option<f64>,
    /// Bytes in and out of the lock's server.
    pub bytes_per_grant: Option<f64>,
    /// CPU time of all agents (load processes).
    pub agent_cpu_us_per_grant: Option<f64>,
    /// CPU time of the lock's server.
    pub server_cpu_us_per_grant: Option<f64>,
    /// Log fsyncs, summed over the lock servers.
    #[serde(default)]
    pub syncs_per_grant: Option<f64>,
    /// Time spent waiting for those fsyncs.
    #[serde(default)]
    pub sync_us_per_grant: Option<f64>,
    /// Watch notifications sent to clients.
    #[serde(default)]
    pub watches_per_grant: Option<f64>,
}
