//! A cache, whose entry the controller expires and whose rebuilds the taps count.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use itertools::Itertools as _;
use results::history::event::Outcome;
use results::internal::http::{CacheLog, HttpRecord, HttpRequest, Log};
use results::text::message::text;
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::internal::HttpWorkload;

use crate::application::client::AppClient;
use crate::application::data::{Data, Pattern};
use crate::application::kind::{Demand, Kind, Supply};
use crate::application::visit::Visit;

/// No further command is expected after so long without one.
const QUIET: Duration = Duration::from_millis(200);

pub(super) struct Cache<'a> {
    pub(super) workload: &'a HttpWorkload,
    pub(super) rebuild: &'a str,
    pub(super) allowed: u32,
    pub(super) every: Duration,
}

#[async_trait(?Send)]
impl Kind for Cache<'_> {
    fn supply(&self, _: Demand) -> Supply {
        Supply { items: 1, stock: 0, hot_buyers: None, users: 1 }
    }

    fn needs_taps(&self) -> bool {
        true
    }

    fn data(&self) -> Data {
        Data {
            rebuild: Some(Pattern::new(self.rebuild, self.workload.names_item())),
            ..Data::default()
        }
    }

    /// The first request fills the cache, the second follows an expiry, and the third is a hit.
    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>> {
        visit.record = visit.client.offer(1, 0).await?;
        for expired in [None, Some(true), Some(false)] {
            if expired == Some(true) {
                visit.client.expire(visit.record.first_item).await?;
            }
            visit.client.wire.start_recording();
            if visit.send(0).await != Outcome::Granted {
                return Ok(visit.mismatch(Outcome::Granted));
            }
            match (expired, rebuilds(visit.client, expired == Some(true)).await.len()) {
                (Some(true), 0) => return Ok(Some(text!("app-probe-no-rebuild"))),
                (Some(true), count) if count > self.allowed as usize => {
                    return Ok(Some(text!("app-probe-rebuilds", count)));
                }
                (Some(false), 1..) => return Ok(Some(text!("app-probe-not-cached"))),
                _ => {}
            }
        }
        Ok(None)
    }

    async fn accompany(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        _: Supply,
    ) -> Result<()> {
        let Log::Cache(log) = &mut record.log else { return Ok(()) };
        client.wire.count_into(Some(log.clone()));
        loop {
            // If the load ends meanwhile, it may take effect at any later time.
            log.expiries.push((Moment::now().0, Moment::NEVER.0));
            client.expire(record.first_item).await?;
            if let Some((_, ended)) = log.expiries.last_mut() {
                *ended = Moment::now().0;
            }
            sleep(self.every).await;
        }
    }

    async fn observe(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        _: &[HttpRequest],
    ) -> Result<()> {
        match (client.wire.count_into(None), &mut record.log) {
            (Some(counted), Log::Cache(log)) => {
                *log = CacheLog { expiries: std::mem::take(&mut log.expiries), ..counted }
            }
            _ => drop(rebuilds(client, true).await),
        }
        Ok(())
    }
}

/// The instances of the rebuilds in the current recording, once no further command arrives. A
/// rebuild that is `expected` is waited for.
pub(crate) async fn rebuilds(client: &AppClient<'_>, expected: bool) -> Vec<usize> {
    let (deadline, mut seen) = (Moment::now() + client.workload.terms.settle(), usize::MAX);
    loop {
        let sent = client.wire.sent();
        let rebuilds = sent
            .iter()
            .filter(|sent| sent.shape.topics.rebuild)
            .map(|sent| sent.instance)
            .collect_vec();
        let is_quiet = std::mem::replace(&mut seen, sent.len()) == sent.len();
        if is_quiet && !(expected && rebuilds.is_empty()) || Moment::now() > deadline {
            return rebuilds;
        }
        sleep(QUIET).await;
    }
}
