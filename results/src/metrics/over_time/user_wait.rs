//! The time from a user's first attempt to the final answer.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::stats::percentiles::{Percentile, Percentiles};

/// The time from the scheduled start of a user's first attempt to the end of the last one, whether
/// that succeeded, was rejected, timed out or failed.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct UserWait {
    /// Its percentiles. `count` is the number of users whose first attempt was within the window.
    #[serde(flatten)]
    pub time_us: Percentiles,
    /// The users who tried more than once.
    pub retried: u64,
    /// The users who still waited when the trial ended. They count with their time until then.
    pub unanswered: u64,
    /// The shortest time of those users. A percentile that reaches it is a lower bound.
    pub shortest_unanswered_us: Option<u64>,
    /// The histogram of one trial, in base64, from which a cell computes its percentiles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub histogram: Option<String>,
}

impl UserWait {
    /// Whether users without an answer could raise the percentile `at`.
    pub fn is_lower_bound(&self, at: Percentile) -> bool {
        let both = self.time_us.at(at).zip(self.shortest_unanswered_us);
        both.is_some_and(|(time_us, unanswered_us)| time_us >= unanswered_us as f64)
    }
}
