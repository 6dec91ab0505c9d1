//! A cache, whose entry the controller expires and updates, and whose rebuilds the taps count.

use std::cell::Cell;
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use futures_util::FutureExt as _;
use futures_util::future::{join, join_all};
use history::event::Outcome;
use history::http::record::{HttpRecord, Log};
use history::http::request::HttpRequest;
use itertools::Itertools as _;
use strategies::clock::Moment;
use text::message::text;
use tokio::time::sleep;
use workloads::http::HttpWorkload;

use crate::client::{AppClient, Response};
use crate::data::{Data, Pattern};
use crate::kind::Kind;
use crate::supply::{Demand, LOGGED_KEYS_MAX, Supply};
use crate::visit::Visit;
use crate::wire::Sent;

/// No further command is expected after so long without one.
const QUIET: Duration = Duration::from_millis(200);

/// How many readers the controller runs during an update.
const READERS: usize = 3;

pub(super) struct Cache<'a> {
    pub(super) workload: &'a HttpWorkload,
    pub(super) rebuild: Option<&'a str>,
    pub(super) allowed: u32,
    pub(super) every: Duration,
}

/// The three requests with which rebuilds are probed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ProbeStep {
    /// Fills the cache, unless `each-item` has done so.
    Fill,
    /// Follows an expiry, and must rebuild the entry.
    Miss,
    /// Must be served from the cache.
    Hit,
}

#[async_trait(?Send)]
impl Kind for Cache<'_> {
    fn supply(&self, _: Demand) -> Supply {
        Supply { items: 1, users: 1, ..Supply::default() }
    }

    /// Only the first item, which is the most frequent, is expired and updated.
    fn logged_supply(&self, requests: &[u32]) -> Supply {
        Supply { users: 1, ..Supply::for_each(requests) }
    }

    fn logged_keys_max(&self) -> u32 {
        if self.workload.names_item() { LOGGED_KEYS_MAX } else { 1 }
    }

    fn needs_taps(&self) -> bool {
        true
    }

    fn data(&self) -> Data {
        Data {
            rebuild: self.rebuild.map(|pattern| Pattern::new(pattern, self.workload.names_item())),
            ..Data::default()
        }
    }

    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>> {
        let problem = probe_update(visit).await?;
        if problem.is_some() || self.rebuild.is_none() {
            return Ok(problem);
        }

        visit.asked.clear();
        visit.record = visit.client.create_items(1, 0).await?;
        for step in [ProbeStep::Fill, ProbeStep::Miss, ProbeStep::Hit] {
            let is_miss = step == ProbeStep::Miss;
            if is_miss {
                visit.client.expire(visit.record.first_item).await?;
            }

            visit.client.wire.start_recording();
            if visit.send(0).await != Outcome::Granted {
                return Ok(visit.mismatch(Outcome::Granted));
            }

            match (step, rebuilds(visit.client, is_miss).await.len()) {
                (ProbeStep::Miss, 0) => return Ok(Some(text!("app-probe-no-rebuild"))),
                (ProbeStep::Miss, count) if count > self.allowed as usize => {
                    return Ok(Some(text!("app-probe-rebuilds", count)));
                }
                (ProbeStep::Hit, 1..) => return Ok(Some(text!("app-probe-not-cached"))),
                _ => {}
            }
        }
        Ok(None)
    }

    async fn run_beside_load(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        _: &Supply,
    ) -> Result<()> {
        let terms = record.clone();
        let instances = client.briefing.urls.len();
        let wanted = |instance| HttpRequest::new(0, client.briefing.users.number(0), instance, 0);
        let Log::Cache(log) = &mut record.log else { return Ok(()) };

        client.wire.count_into(Some(log.clone()));
        if self.rebuild.is_none() {
            // Read the item once, so that the first update finds it cached.
            client.ask(&terms, wanted(0)).await;
        }

        // Each round expires and updates the item. The instances take turns as the writer, and the
        // next one serves the readers.
        for (writer, reader) in (0..=u8::MAX).take(instances).cycle().map(wanted).tuple_windows() {
            if self.rebuild.is_some() {
                // Record the expiry as endless first: if the load ends meanwhile, this future is
                // dropped, and the expiry may take effect at any later time.
                log.expiries.push((Moment::now().0, Moment::NEVER.0));
                client.expire(record.first_item).await?;
                if let Some((_, ended)) = log.expiries.last_mut() {
                    *ended = Moment::now().0;
                }
                sleep(self.every).await;
            }

            if let Some(updates) = &mut log.updates {
                // The load alone seldom has a reader just before the commit.
                let has_ended = Cell::new(false);
                let updating =
                    client.update(record.first_item, &writer, updates).map(|_| has_ended.set(true));
                let readers = (0..READERS).map(async |_| {
                    while !has_ended.get() && client.ask(&terms, reader).await.succeeded() {}
                });
                join(updating, join_all(readers)).await;
                sleep(self.every + Duration::from_nanos(updates.stale_for_ns)).await;
            }
        }
        Ok(())
    }

    async fn observe(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        _: &[HttpRequest],
    ) -> Result<()> {
        match (client.wire.count_into(None), &mut record.log) {
            (Some(counted), Log::Cache(log)) => {
                log.rebuilds = counted.rebuilds;
                log.peak_statements = counted.peak_statements;
            }
            _ => drop(rebuilds(client, self.rebuild.is_some()).await),
        }
        Ok(())
    }
}

/// Checks that a reader gets the version that an update wrote. The item is new and unread, so that
/// no cache can have an old value.
async fn probe_update(visit: &mut Visit<'_>) -> Result<Option<String>> {
    let Some(mut updates) = visit.record.updates().cloned() else { return Ok(None) };
    let client = visit.client;
    visit.record = client.create_items(1, 0).await?;
    let wanted =
        HttpRequest::new(0, client.briefing.users.number(visit.first_user), visit.instance, 0);
    visit.asked.extend(client.update(visit.record.first_item, &wanted, &mut updates).await);
    if !visit.asked.iter().all(Response::succeeded) {
        return Ok(Some(text!("app-probe-update-failed")));
    }

    // `each-item` may have filled the cache, and a reader may only start a rebuild.
    client.expire(visit.record.first_item).await?;
    let deadline = Moment::now() + client.workload.terms.settle();
    loop {
        let is_last = Moment::now() > deadline;
        if visit.send(0).await != Outcome::Granted {
            return Ok(visit.mismatch(Outcome::Granted));
        }

        let is_new = visit.asked[1].request.version.map(u32::from) == Some(updates.latest());
        if is_new || is_last {
            return Ok((!is_new).then(|| text!("app-probe-no-version", count = updates.latest())));
        }
        visit.asked.pop();
        sleep(QUIET).await;
    }
}

/// The instances of the rebuilds in the current recording, once no further command arrives. A
/// rebuild that is `expected` is waited for.
pub async fn rebuilds(client: &AppClient<'_>, expected: bool) -> Vec<usize> {
    let deadline = Moment::now() + client.workload.terms.settle();
    let mut seen = usize::MAX;
    loop {
        let sent = client.wire.sent();
        let rebuilds = rebuilders(&sent);
        let is_quiet = sent.len() == seen;
        seen = sent.len();

        let is_missing = expected && rebuilds.is_empty();
        if is_quiet && !is_missing || Moment::now() > deadline {
            return rebuilds;
        }
        sleep(QUIET).await;
    }
}

/// The instance of each rebuild among the commands that were `sent`.
pub fn rebuilders(sent: &[Sent]) -> Vec<usize> {
    sent.iter().filter(|sent| sent.shape.topics.rebuild).map(|sent| sent.instance).collect()
}
