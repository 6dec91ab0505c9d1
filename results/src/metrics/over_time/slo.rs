//! When and why a trial missed its SLO.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::account::Account;
use crate::metrics::over_time::period::Period;

/// The worst period in which more requests missed the SLO than it allows. Requests count at their
/// scheduled start.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SloMiss {
    /// The period. It is the whole window if `periods` is 0.
    #[serde(flatten)]
    pub period: Period,
    /// The number of periods that each had a tenth of all misses; 0 if the misses were scattered.
    pub periods: u32,
    /// The requests of the period.
    pub requests: u64,
    /// Those of them that were not served within the SLO.
    pub missed: u64,
    /// The offered rate in the second before it; `null` if the window began later.
    pub before_per_second: Option<f64>,
    /// The offered rate in its first second.
    pub began_per_second: f64,
    /// When the last of those periods ended; `null` if the SLO was not met again within the window.
    pub met_again_us: Option<u64>,
    /// Where the time went in the period; `null` if that is nearly the whole window.
    pub time_account: Option<Box<Account>>,
}
