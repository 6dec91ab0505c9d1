//! What happened during the window of a trial, which the means over that window hide.
//!
//! A check builds the [`OverTime`] of a trial, and the summary of a cell combines those of its
//! trials. Times are microseconds from the start of the window. Every fraction is `rounded`, so
//! that a saved value is read back exactly.

pub mod chart;
pub mod crowd;
pub mod families;
pub mod growth;
pub mod load_step;
pub mod period;
pub mod retries;
pub mod slo;
pub mod stalls;
pub mod user_wait;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::chart::Chart;
use self::crowd::CrowdAnswers;
use self::families::Families;
use self::growth::Growth;
use self::load_step::LoadStep;
use self::period::Period;
use self::retries::Retries;
use self::slo::SloMiss;
use self::stalls::Stalls;
use self::user_wait::UserWait;

/// Rates and means over time are multiples of one over this.
const PRECISION: f64 = 100.0;

/// What happened during the window. Times are microseconds from its start.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct OverTime {
    /// The trial that `chart`, `peak` and `slo_miss` describe. In a cell, it is the one that missed
    /// the SLO most often, or else stalled longest, or else grew, or else the first.
    pub trial: u32,
    /// Rates, latencies and resources, step by step.
    pub chart: Chart,
    /// The peak of the offered load; `null` under closed-loop load.
    pub peak: Option<Peak>,
    /// The percentile that the SLO applies to, such as `p99`; `null` without an SLO.
    pub slo_percentile: Option<String>,
    /// When and why the SLO was missed; `null` if it was met.
    pub slo_miss: Option<SloMiss>,
    /// The time from a user's first attempt to the final answer, over all trials.
    pub user_wait: Option<UserWait>,
    /// The requests for each user, and whether retries kept an overload alive, over all trials.
    /// Omitted if no user retried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retries: Option<Retries>,
    /// The answers that a crowd had. Omitted for other loads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub crowd: Option<CrowdAnswers>,
    /// Each rate of the load `steps`, in the same trial. Omitted for other loads.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<LoadStep>,
    /// The requests of a captured service in all trials, for each family of its recording. Omitted for other
    /// loads, and without an SLO.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub families: Option<Families>,
    /// The stalls of all trials; `null` for an application, whose lock is not recorded.
    pub stalls: Option<Stalls>,
    /// What kept growing, or remained afterwards.
    pub growth: Growth,
}

/// The highest load of a window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Peak {
    /// The requests that were offered in its busiest second, per second.
    pub per_second: f64,
    /// The time around that second in which the rate was nearer to it than to the lowest.
    #[serde(flatten)]
    pub period: Period,
}

/// Rounds `value` to two decimals.
pub(crate) fn rounded(value: f64) -> f64 {
    (value * PRECISION).round() / PRECISION
}
