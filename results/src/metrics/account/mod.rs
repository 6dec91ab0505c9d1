//! The time account: where the time of a request went, and that of the busiest key.
//!
//! A check builds the [`Account`] of a trial, and `Account::merge` combines those of the trials
//! of a cell or the probes of a search. An account holds measurements only. The folder `cause`
//! draws the conclusions from it.

pub mod disturbance;
pub mod evidence;
pub mod key;
mod mean;
pub mod request;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::disturbance::Disturbances;
use self::evidence::Evidence;
use self::key::KeyTime;
use self::request::RequestTime;

/// The numbers of an account are multiples of one over this.
const PRECISION: f64 = 1e6;

/// Where the time of the requests and of the busiest key went.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "TimeAccount")]
pub struct Account {
    /// The mean of all requests that were scheduled within the window, whatever their outcome.
    pub requests: RequestTime,
    /// The mean of the requests that timed out or missed the SLO, and of the slowest others up to
    /// 1% of all, or ten.
    pub slowest: RequestTime,
    /// The key with the most acquisitions; `null` for shared locks, permits and applications.
    pub busiest_key: Option<KeyTime>,
    /// The measurements that tell why each part took as long as it did.
    pub evidence: Evidence,
    /// The events that delayed the requests that explain the result, by their kind.
    #[serde(default, skip_serializing_if = "Disturbances::is_empty")]
    pub disturbances: Disturbances,
}

impl Account {
    /// The requests whose time explains the result. Under closed-loop load, the time of all sets the
    /// rate. Under open-loop load, the slowest decide whether the SLO is met.
    pub const fn explained(&self) -> &RequestTime {
        if self.evidence.open_load { &self.slowest } else { &self.requests }
    }

    /// The requests whose own waits show where the queue is: those that explain the result, unless
    /// they mostly waited for a worker, and then those that kept the workers.
    pub fn queueing(&self) -> &RequestTime {
        if self.waits_for_workers() { &self.evidence.running } else { self.explained() }
    }

    /// Whether the requests that explain the result mostly waited for a worker.
    pub fn waits_for_workers(&self) -> bool {
        let explained = self.explained();
        explained.worker_us > explained.service_us()
    }

    /// The time that a request needs for itself, however fast the lock is, in microseconds.
    pub fn own_work_us(&self) -> f64 {
        let evidence = &self.evidence;
        evidence.application.map_or(evidence.running.all_work_us(), |it| it.unloaded_us)
    }

    /// The share of its time that the busiest key is asked to work, if that is more than all of it.
    pub(crate) fn key_overload(&self) -> Option<f64> {
        self.busiest_key?.demand.filter(|demand| *demand > 1.0)
    }

    /// Combines the accounts of several trials; `None` if there are none.
    pub(crate) fn merge(all: &[&Self]) -> Option<Self> {
        let requests: Vec<_> = all.iter().map(|it| &it.requests).collect();
        let slowest: Vec<_> = all.iter().map(|it| &it.slowest).collect();
        let keys: Vec<_> = all.iter().filter_map(|it| it.busiest_key.as_ref()).collect();
        let evidence: Vec<_> = all.iter().map(|it| &it.evidence).collect();

        let merged = Self {
            requests: RequestTime::merge(&requests),
            slowest: RequestTime::merge(&slowest),
            busiest_key: KeyTime::merge(&keys),
            evidence: Evidence::merge(&evidence)?,
            disturbances: disturbance::merge(all.iter().map(|it| &it.disturbances)),
        };
        Some(merged.rounded())
    }

    /// Rounds every number, so that a saved account is read back exactly. The JSON parser may change
    /// the last of 17 digits.
    pub(crate) fn rounded(self) -> Self {
        let mut json = serde_json::json!(self);
        round_numbers(&mut json);
        serde_json::from_value(json).unwrap_or(self)
    }
}

fn round_numbers(json: &mut Value) {
    if let Value::Object(fields) = json {
        fields.values_mut().for_each(round_numbers);
    } else if json.is_f64()
        && let Some(number) = json.as_f64()
    {
        *json = ((number * PRECISION).round() / PRECISION).into();
    }
}
