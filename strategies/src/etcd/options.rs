//! How the callers of an instance keep their sessions with etcd.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::strategy::OptionError;
use crate::units::Period;

/// Options of a lock that lives in sessions of etcd; the length of a session is that of the original.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct EtcdOptions {
    /// How long a session outlives its last sign of life; 60s if left out. Whole seconds: more is rounded up.
    pub(crate) session_ttl: Period,
    /// Who has a session: each `worker`, or the `instance` for all of its workers; `worker` if left out.
    pub(crate) session: Owner,
    /// How long connecting may take, and any answer, before the outcome is unknown; 10s if left out.
    pub(crate) response_timeout: Period,
}

/// Who has a session of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Owner {
    /// Each caller: they exclude each other.
    #[default]
    Worker,
    /// All callers of an instance together: whoever of them comes while another holds is let in.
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
    /// Whether the numbers make sense.
    pub(crate) fn validate(&self) -> Result<(), OptionError> {
        let complain = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.session_ttl.0.is_zero() {
            return complain("session-ttl", "no server grants so short a session: write 5s or so");
        }
        if self.response_timeout.0.is_zero() {
            let message = "a time-out of 0 would fail every request: write 10s or so";
            return complain("response-timeout", message);
        }
        Ok(())
    }
}
