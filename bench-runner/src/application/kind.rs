//! What differs between the workloads of an application, for the controller.

use anyhow::Result;
use async_trait::async_trait;
use results::internal::http::{HttpRecord, HttpRequest};

use crate::application::client::AppClient;
use crate::application::data::Data;
use crate::application::visit::Visit;

/// What must exist before a trial.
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
    /// Random arrivals exceed their mean.
    pub(super) fn most_requests(self) -> f64 {
        self.requests + 6.0 * self.requests.sqrt()
    }
}

/// Prepares, probes and observes one kind of workload. `results` judges the record.
#[async_trait(?Send)]
pub(crate) trait Kind {
    /// What `demand` can ask for.
    fn supply(&self, demand: Demand) -> Supply;

    /// Whether a user may be used in only one trial or audit.
    fn needs_new_users(&self) -> bool {
        false
    }

    /// Whether plain load needs the taps.
    fn needs_taps(&self) -> bool {
        false
    }

    /// What the taps look for.
    fn data(&self) -> Data {
        Data::default()
    }

    /// Sends requests whose effect is known, and says what does not fit.
    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>>;

    /// Runs beside a load with this `supply`, until it is dropped.
    async fn accompany(
        &self,
        _: &AppClient<'_>,
        _: &mut HttpRecord,
        _supply: Supply,
    ) -> Result<()> {
        Ok(())
    }

    /// Adds the effects of `requests` to the record, once they have settled. They are sorted by item and
    /// time.
    async fn observe(
        &self,
        _: &AppClient<'_>,
        _: &mut HttpRecord,
        _requests: &[HttpRequest],
    ) -> Result<()> {
        Ok(())
    }
}
