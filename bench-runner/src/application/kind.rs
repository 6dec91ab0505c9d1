//! What differs between the workloads of an application, for the controller.

use anyhow::Result;
use async_trait::async_trait;
use results::internal::http::{HttpRecord, HttpRequest};

use crate::application::client::AppClient;
use crate::application::data::Data;
use crate::application::visit::Visit;

/// The number of random arrivals varies by the square root of its mean. A trial is supplied for
/// this many standard deviations above the mean.
const SPARE_DEVIATIONS: f64 = 6.0;

/// The items and users that must exist before a trial.
#[derive(Clone, Copy)]
pub(crate) struct Supply {
    pub(crate) items: u32,
    pub(crate) stock: u32,
    pub(crate) users: u64,
    /// The requests for a hot item.
    pub(crate) hot_buyers: Option<u64>,
}

/// The load of a trial.
#[derive(Clone, Copy)]
pub(crate) struct Demand {
    /// The requests of an open loop on average, or those of a closed loop at most.
    pub(crate) requests: f64,
    pub(crate) is_open_loop: bool,
    pub(crate) threads: u32,
}

impl Demand {
    /// The most requests to prepare for, given that random arrivals can exceed their mean.
    pub(super) fn most_requests(self) -> f64 {
        self.requests + SPARE_DEVIATIONS * self.requests.sqrt()
    }
}

/// Prepares, probes and observes one kind of workload. The `results` crate checks the record.
#[async_trait(?Send)]
pub(crate) trait Kind {
    /// The items and users that a load with this `demand` can ask for.
    fn supply(&self, demand: Demand) -> Supply;

    /// Whether a user may be used in only one trial or audit.
    fn needs_new_users(&self) -> bool {
        false
    }

    /// Whether the taps are needed even under load without faults.
    fn needs_taps(&self) -> bool {
        false
    }

    /// What the taps look for.
    fn data(&self) -> Data {
        Data::default()
    }

    /// Sends requests whose effect is known. Returns a description of the problem if a reply or the
    /// data is not as the scenario says.
    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>>;

    /// Does the controller's part of a trial with this `supply`, while the load runs. The future is
    /// dropped when the load ends.
    async fn run_beside_load(
        &self,
        _: &AppClient<'_>,
        _: &mut HttpRecord,
        _supply: Supply,
    ) -> Result<()> {
        Ok(())
    }

    /// Adds the effects of `requests` to the record, once they have settled. The requests are
    /// sorted by item and time.
    async fn observe(
        &self,
        _: &AppClient<'_>,
        _: &mut HttpRecord,
        _requests: &[HttpRequest],
    ) -> Result<()> {
        Ok(())
    }
}
