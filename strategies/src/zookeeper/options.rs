//! ZooKeeper session options, which mirror the configuration of Curator's client.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::strategy::OptionError;
use crate::units::Period;

/// Options of all ZooKeeper locks. The defaults match Curator.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct SessionOptions {
    /// Requested session timeout. The server clamps it: 4s to 40s with the standard 2s tick. Default: the scenario's lease.
    #[schemars(transform = crate::options::without_default)]
    pub(crate) session_timeout: Period,
    /// Connection and response timeout, after which the outcome is unknown.
    pub(crate) connection_timeout: Period,
    /// Retries of a request after a connection loss.
    pub(crate) retries: u32,
    /// Initial retry delay. Later delays are random, with an upper bound that doubles each time.
    pub(crate) retry_base: Period,
    /// Connection state in which a holder treats its lock as lost: `suspended` or `lost`.
    pub(crate) loss_policy: LossPolicy,
    /// Time disconnected before the session counts as lost, as a percentage of the session timeout.
    pub(crate) expiration_percent: u32,
}

/// The Curator connection state in which held locks count as lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LossPolicy {
    /// The connection broke, although the session may survive. Curator's standard policy.
    #[default]
    Suspended,
    /// The session expired, or was unreachable long enough to be presumed expired.
    Lost,
}

impl Default for SessionOptions {
    fn default() -> Self {
        Self {
            session_timeout: Period(Duration::from_mins(1)),
            connection_timeout: Period(Duration::from_secs(15)),
            retries: 3,
            retry_base: Period(Duration::from_secs(1)),
            loss_policy: LossPolicy::default(),
            expiration_percent: 100,
        }
    }
}

impl SessionOptions {
    /// Rejects zero durations and an out-of-range percentage.
    pub(crate) fn validate(&self) -> Result<(), OptionError> {
        let invalid = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.session_timeout.0 < Duration::from_millis(1) {
            return invalid(
                "session-timeout",
                "the session timeout is too short for any server: use 6s, for example",
            );
        }
        if self.connection_timeout.0.is_zero() {
            let message = "the timeout must be greater than 0, for example 15s";
            return invalid("connection-timeout", message);
        }
        if self.retry_base.0.is_zero() {
            return invalid("retry-base", "a delay of 0 would be a busy loop: use 10ms or more");
        }
        if !(1..=100).contains(&self.expiration_percent) {
            return invalid("expiration-percent", "must be between 1 and 100");
        }
        Ok(())
    }

    /// The maximum delay after attempt `tries` (from 0), as a multiple of `retry_base`.
    pub(crate) const fn max_backoff_factor(tries: u32) -> u32 {
        // Curator picks a random factor below 2^(tries + 1), and at least 1.
        match 2_u32.checked_pow(tries.saturating_add(1)) {
            Some(below) => below - 1,
            None => u32::MAX,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_options_report_their_path() {
        let good = SessionOptions::default();
        good.validate().unwrap();
        let zero = Period(Duration::ZERO);
        let bad = [
            (SessionOptions { session_timeout: zero, ..good }, "session-timeout"),
            (SessionOptions { connection_timeout: zero, ..good }, "connection-timeout"),
            (SessionOptions { retry_base: zero, ..good }, "retry-base"),
            (SessionOptions { expiration_percent: 0, ..good }, "expiration-percent"),
            (SessionOptions { expiration_percent: 101, ..good }, "expiration-percent"),
        ];
        for (options, path) in bad {
            assert_eq!(options.validate().unwrap_err().path, path);
        }
    }

    #[test]
    fn backoff_matches_curator() {
        assert_eq!([0, 1, 2].map(SessionOptions::max_backoff_factor), [1, 3, 7]);
        assert_eq!(SessionOptions::max_backoff_factor(40), u32::MAX);
    }
}
