//! What differs between the workloads of an application, for the controller.

use anyhow::Result;
use async_trait::async_trait;
use history::http::record::HttpRecord;
use history::http::request::HttpRequest;

use crate::client::AppClient;
use crate::data::Data;
use crate::supply::{Demand, LOGGED_KEYS_MAX, Supply};
use crate::visit::Visit;

/// Prepares, probes and observes one kind of workload. The `results` crate checks the record.
#[async_trait(?Send)]
pub trait Kind {
    /// The items and users that a load with this `demand` can ask for.
    fn supply(&self, demand: Demand) -> Supply;

    /// The items and users for a log with this many `requests` for each item.
    fn logged_supply(&self, requests: &[u32]) -> Supply;

    /// The most keys of a log that get an item of their own.
    fn logged_keys_max(&self) -> u32 {
        LOGGED_KEYS_MAX
    }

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
        _supply: &Supply,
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
