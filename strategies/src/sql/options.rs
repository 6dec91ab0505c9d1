//! The options of the SQL locks.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::options;
use crate::sql::pool::SqlConnections;
use crate::sql::session::RESPONSE_TIMEOUT;
use crate::strategy::OptionError;
use crate::units::Period;

/// Options of a lock whose waiters block on the server.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct SqlOptions {
    /// Timeout for connecting, and for a reply beyond the acquire timeout, after which the outcome is unknown.
    pub(crate) response_timeout: Period,
    /// Connections per instance: `per-worker` (the default) or `{ pool: n }`.
    #[serde(skip_serializing_if = "SqlConnections::is_per_worker")]
    pub(crate) connections: SqlConnections,
}

impl Default for SqlOptions {
    fn default() -> Self {
        Self { response_timeout: Period(RESPONSE_TIMEOUT), connections: SqlConnections::PerWorker }
    }
}

impl SqlOptions {
    pub(crate) fn read(block: &Value) -> Result<Self, OptionError> {
        let options: Self = options::read(block)?;
        check_response_timeout(options.response_timeout).map(|()| options)
    }
}

pub(crate) fn check_response_timeout(timeout: Period) -> Result<(), OptionError> {
    if timeout.0.is_zero() {
        let message = "the timeout must be greater than 0, for example 10s".to_owned();
        return Err(OptionError { path: "response-timeout".to_owned(), message });
    }
    Ok(())
}
