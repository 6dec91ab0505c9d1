//! What retries added to a load.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::over_time::period::Period;

/// The requests of the users whose first attempt was within the window, and the effect of their
/// retries. Duplicate submissions do not count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Retries {
    /// The first attempts and the retries.
    pub(crate) requests: u64,
    /// The mean number of requests for each user.
    pub mean_per_user: f64,
    /// The most requests of one user.
    pub most_per_user: u32,
    /// Whether retries kept an overload alive after its peak, in any trial; `null` if there was no
    /// such peak, or if the evidence does not tell.
    pub sustained_overload: Option<bool>,
    /// The longest such overload.
    pub overload: Option<RetryOverload>,
}

/// A time after a peak in which first attempts alone could have been served, their backlog was
/// gone, and retries kept the load too high.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RetryOverload {
    pub trial: u32,
    #[serde(flatten)]
    pub period: Period,
    /// Whether it still lasted when the window ended.
    pub is_unfinished: bool,
    /// All requests that were offered in it, per second.
    pub offered_per_second: f64,
    /// Those of them that were no retries.
    pub first_attempts_per_second: f64,
    /// The requests that were served in it, per second.
    pub served_per_second: f64,
}
