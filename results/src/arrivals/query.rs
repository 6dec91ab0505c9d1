//! What a scenario asks to read from a log.

use serde::{Deserialize, Serialize};

/// The keys of a `replay` block that determine its recording, as the scenario wrote them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Query {
    /// The path of the log.
    pub file: String,
    /// The column with the time of each row.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// The column with the key, or the pattern that selects the requests of an access log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The column with the time under the lock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub work: Option<String>,
    /// The column with the number of arrivals, if each row is an interval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<String>,
    /// The length of the window with the most arrivals, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub busiest: Option<u64>,
    /// The start of the window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The exclusive end of the window.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
}
