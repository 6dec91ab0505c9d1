//! `users.json`: what the users of a trial expect and how they retry, for which `trial.json` has no
//! fields.

use history::event::Nanos;
use serde::{Deserialize, Serialize};

use crate::run::cell::CellHead;
use crate::run::scenario::EffectiveScenario;

/// The file of the [`UserTerms`]; present only if they differ from the default.
pub const USERS_FILE: &str = "users.json";

/// What the users of a trial expect, and how they retry.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UserTerms {
    /// The name of the percentile that the SLO applies to; `None` for p99.
    pub(crate) slo_percentile: Option<String>,
    /// How often a user tries again after a timeout.
    pub(crate) retries: u32,
    /// The time from a timeout to the scheduled start of the next attempt, without a back-off.
    pub(crate) retry_pause_ns: Nanos,
    /// The number of users, if the load is a crowd.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) crowd: Option<u64>,
    /// The number of rates and the length of each, if the load is `steps`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) steps: Option<(u64, Nanos)>,
}

impl UserTerms {
    /// The terms of the cell `head` of an effective `scenario`; `None` if they are the default.
    pub fn of(scenario: &EffectiveScenario, head: &CellHead) -> Option<Self> {
        let retries = head.retries().unwrap_or_default();
        let terms = Self {
            slo_percentile: scenario.slo.as_ref().and_then(|slo| slo.percentile.clone()),
            retries: retries.most,
            retry_pause_ns: retries.pause,
            crowd: head.crowd().map(|crowd| crowd.users),
            steps: head.steps(),
        };
        (terms != Self::default()).then_some(terms)
    }
}
