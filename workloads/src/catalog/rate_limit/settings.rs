//! The option block of `rate-limit`.

use std::time::Duration;

use history::books::{Algorithm, Rule};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::weights::Popularity;
use crate::work_time::WorkTime;

/// The minimum window. A shorter one would be shorter than a round trip.
const MIN_WINDOW: Duration = Duration::from_millis(1);
/// The maximum window. The token bucket stores limit x window in microseconds, which must stay
/// exact as a Lua number for limits up to 100,000.
const MAX_WINDOW: Duration = Duration::from_hours(24);

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Options {
    /// Number of users, each with their own lock.
    #[schemars(range(min = 1))]
    pub(super) users: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pub(super) pick: Popularity,
    /// Requests admitted per user and window.
    #[schemars(range(min = 1))]
    pub(super) limit: u32,
    /// Window length.
    pub(super) window: Period,
    /// Rate-limiting algorithm.
    pub(super) algorithm: Algorithm,
    /// Whether a counter or the lock itself enforces the limit.
    pub(super) mode: Mode,
    /// Work time between the check and the write.
    pub(super) work: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) outside: Option<WorkTime>,
}

/// What enforces the limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Mode {
    /// A counter protected by the lock.
    CheckThenAct,
    /// The lock itself, which expires instead of being released.
    Lapse,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            users: 1,
            pick: Popularity::UNIFORM,
            limit: 10,
            window: Period::millis(100),
            algorithm: Algorithm::Fixed,
            mode: Mode::CheckThenAct,
            work: WorkTime::millis(1),
            outside: None,
        }
    }
}

impl Options {
    /// Length of the window in microseconds.
    pub(super) fn window_us(&self) -> u64 {
        u64::try_from(self.window.0.as_micros()).unwrap_or(u64::MAX)
    }

    /// The rate limit that these options define.
    pub(super) fn rule(&self) -> Rule {
        let Self { algorithm, limit, .. } = *self;
        Rule { algorithm, limit, window_us: self.window_us() }
    }

    /// Rejects a window that is out of range, and incompatible options.
    pub(super) fn validate(&self) -> Result<(), OptionError> {
        let invalid =
            |path: &str, message: String| Err(OptionError { path: path.to_owned(), message });
        if !(MIN_WINDOW..=MAX_WINDOW).contains(&self.window.0) {
            return invalid("window", format!("{} is not between 1ms and 24h", self.window));
        }
        if self.mode == Mode::Lapse && self.limit != 1 {
            let message = "`mode: lapse` admits one request per window: set limit: 1".to_owned();
            return invalid("limit", message);
        }
        if self.mode == Mode::Lapse && self.algorithm != Algorithm::SlidingLog {
            let message = "`mode: lapse` enforces a sliding window: set algorithm: sliding-log";
            return invalid("algorithm", message.to_owned());
        }
        Ok(())
    }
}
