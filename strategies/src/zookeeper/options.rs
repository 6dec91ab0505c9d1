//! How an instance keeps its session with ZooKeeper: what Curator's client is configured with.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::strategy::OptionError;
use crate::units::Period;

/// Options of every lock that lives in a ZooKeeper session; the defaults are Curator's.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct SessionOptions {
    /// The session timeout that is asked for; 60s if left out. The server grants what its own bounds allow: 4s to 40s with a stock tick of 2s.
    pub(crate) session_timeout: Period,
    /// How long connecting may take, and any answer, before the outcome is unknown; 15s if left out.
    pub(crate) connection_timeout: Period,
    /// How often a request is sent again when the connection broke under it; 3 if left out.
    pub(crate) retries: u32,
    /// The first pause before that; later ones are drawn, up to twice as long each time; 1s if left out.
    pub(crate) retry_base: Period,
    /// What tells a holder that its lock is lost: `suspended` or `lost`; `suspended` if left out.
    pub(crate) loss_policy: LossPolicy,
    /// When a broken connection counts as a lost session, in percent of the session timeout; 100 if left out.
    pub(crate) expiration_percent: u32,
}

/// Which of Curator's connection states is a loss of what is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LossPolicy {
    /// The connection broke: Curator's standard policy. The session may well survive.
    #[default]
    Suspended,
    /// The session ended, or was not reached for so long that it must be thought to have.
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
    /// Whether the numbers make sense.
    pub(crate) fn validate(&self) -> Result<(), OptionError> {
        let complain = |path: &str, message: &str| {
            Err(OptionError { path: path.to_owned(), message: message.to_owned() })
        };
        if self.session_timeout.0 < Duration::from_millis(1) {
            return complain(
                "session-timeout",
                "no server grants so short a session: write 6s or so",
            );
        }
        if self.connection_timeout.0.is_zero() {
            let message = "a time-out of 0 would fail every request: write 15s or so";
            return complain("connection-timeout", message);
        }
        if self.retry_base.0.is_zero() {
            return complain("retry-base", "a pause of 0 would be a busy loop: write 10ms or more");
        }
        if !(1..=100).contains(&self.expiration_percent) {
            return complain("expiration-percent", "write a number from 1 to 100");
        }
        Ok(())
    }

    /// How many times the first pause a pause after try `tries` (from 0) is at most.
    pub(crate) const fn most_pauses(tries: u32) -> u32 {
        // The original draws below 2^(tries + 1) and takes at least 1.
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
    fn numbers_that_make_no_sense_are_refused_with_their_path() {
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
    fn pauses_grow_as_those_of_the_original() {
        assert_eq!([0, 1, 2].map(SessionOptions::most_pauses), [1, 3, 7]);
        assert_eq!(SessionOptions::most_pauses(40), u32::MAX);
    }
}
