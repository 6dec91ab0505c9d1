//! What retries added to a load.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::over_time::period::Period;

/// The requests of the users whose first attempt was within the window, and the effect of their
/// retries. Duplicate submissions do not count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Retries {
    /// The first attempts and the retries.
    pub(crate) requests: u64,
    /// The mean number of requests for each user.
    pub(crate) mean_per_user: f64,
    /// The most requests of one user.
    pub(crate) most_per_user: u32,
    /// Whether retries kept an overload alive after its peak, in any trial; `null` if there was no
    /// such peak, or if the evidence does not tell.
    pub(crate) sustained_overload: Option<bool>,
    /// The longest such overload.
    pub(crate) overload: Option<RetryOverload>,
}

/// A time after a peak in which first attempts alone could have been served, their backlog was
/// gone, and retries kept the load too high.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct RetryOverload {
    pub(crate) trial: u32,
    #[serde(flatten)]
    pub(crate) period: Period,
    /// Whether it still lasted when the window ended.
    pub(crate) is_unfinished: bool,
    /// All requests that were offered in it, per second.
    pub(crate) offered_per_second: f64,
    /// Those of them that were no retries.
    pub(crate) first_attempts_per_second: f64,
    /// The requests that were served in it, per second.
    pub(crate) served_per_second: f64,
}
