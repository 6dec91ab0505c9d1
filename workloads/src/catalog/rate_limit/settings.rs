//! The option block of `rate-limit`.

use std::time::Duration;

use results::history::books::{Algorithm, Rule};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strategies::strategy::OptionError;
use strategies::units::Period;

/// Shorter windows would be shorter than a round trip.
const SHORTEST: Duration = Duration::from_millis(1);
/// Up to here a limit of 100,000 is counted exactly by a script.
const LONGEST: Duration = Duration::from_hours(24);

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Options {
    /// How many users there are, each under a lock of its own.
    #[schemars(range(min = 1))]
    pub(super) users: u32,
    /// How many requests of a user are let in per window.
    #[schemars(range(min = 1))]
    pub(super) limit: u32,
    /// In which time.
    pub(super) window: Period,
    /// How it is counted.
    pub(super) algorithm: Algorithm,
    /// Whether the register counts, or the lock itself is the limit.
    pub(super) mode: Mode,
    /// How long the business works between check and act.
    pub(super) work: Period,
}

/// Who keeps the limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Mode {
    /// The register, under the lock.
    CheckThenAct,
    /// The lock, which is never given back.
    Lapse,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            users: 1,
            limit: 10,
            window: Period::millis(100),
            algorithm: Algorithm::Fixed,
            mode: Mode::CheckThenAct,
            work: Period::millis(1),
        }
    }
}

impl Options {
    /// Length of the window in microseconds.
    pub(super) fn window_us(&self) -> u64 {
        u64::try_from(self.window.0.as_micros()).unwrap_or(u64::MAX)
    }

    /// What is allowed.
    pub(super) fn rule(&self) -> Rule {
        let Self { algorithm, limit, .. } = *self;
        Rule { algorithm, limit, window_us: self.window_us() }
    }

    /// Complains about what does not go together.
    pub(super) fn validate(&self) -> Result<(), OptionError> {
        let complain =
            |path: &str, message: String| Err(OptionError { path: path.to_owned(), message });
        if !(SHORTEST..=LONGEST).contains(&self.window.0) {
            return complain("window", format!("{} is not between 1ms and 24h", self.window));
        }
        if self.mode == Mode::Lapse && self.limit != 1 {
            let message = "a lock that lapses lets one in per window: write limit: 1".to_owned();
            return complain("limit", message);
        }
        if self.mode == Mode::Lapse && self.algorithm != Algorithm::SlidingLog {
            let message =
                "a lock that lapses lets one in per any window: write algorithm: sliding-log";
            return complain("algorithm", message.to_owned());
        }
        Ok(())
    }
}
