//! Session options of the etcd lock.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::strategy::OptionError;
use crate::units::Period;

/// Options of an etcd lock. The default session TTL matches upstream.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct EtcdOptions {
    /// Session lifetime after the last keep-alive, rounded up to whole seconds. Default: the scenario's lease.
    #[schemars(transform = crate::options::without_default)]
    pub(crate) session_ttl: Period,
    /// Session scope: one per `worker` or one per `instance`.
    pub(crate) session: Owner,
    /// Connection and response timeout, after which the outcome is unknown.
    pub(crate) response_timeout: Period,
}

/// The scope of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Owner {
    /// One session per worker: workers exclude each other.
    #[default]
    Worker,
    /// One session per instance: its workers do not exclude each other.
    Instance,
}

impl Default for EtcdOptions {
    fn default() -> Self {
        Self {
            session_ttl: Period(Duration::from_mins(1)),
            session: Owner::default(),
            response_timeout: Period(Duration::from_secs(10)),
        }
    }
}

impl EtcdOptions {
    /// Rejects a zero TTL or timeout.
    pub(crate) fn validate(&self) -> Result<(), OptionError> {
        let invalid = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.session_ttl.0.is_zero() {
            return invalid(
                "session-ttl",
                "the session TTL is too short for any server: use 5s, for example",
            );
        }
        if self.response_timeout.0.is_zero() {
            let message = "the timeout must be greater than 0, for example 10s";
            return invalid("response-timeout", message);
        }
        Ok(())
    }
}
