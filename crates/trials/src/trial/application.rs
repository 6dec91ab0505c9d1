//! The steps that a trial of an application adds: its items are created before the load, and its
//! rows are read afterwards.

use std::path::Path;
use std::time::Duration;

use agents::agent::protocol::Assignment;
use anyhow::Result;
use applications::client::AppClient;
use applications::kind::Kind;
use applications::kinds;
use applications::supply::{Demand, Supply};
use history::arrivals::visits::Visits;
use history::http::record::{HttpRecord, Log, RECORD_FILE};
use history::http::request::HttpRequest;
use history::trial::{AgentFacts, TrialFacts};
use plan::Load;
use plan::load::Leg;
use results::http::requests;
use system::json_file::write_json;
use text::message::{Message, message};
use workloads::http::HttpWorkload;
use workloads::http::briefing::Briefing;
use workloads::http::logged::requests_by_item;

use crate::testbed::Testbed;
use crate::trial::spec::TrialSpec;
use crate::trial::stage::TrialContext;

/// The fastest reply that the items of a closed-loop load are planned for.
const REPLY_MIN: Duration = Duration::from_millis(1);
/// The highest rate that the items of a closed-loop load are planned for.
const CLOSED_RATE_MAX: f64 = 20_000.0;

pub(super) struct ApplicationTrial<'a> {
    client: AppClient<'a>,
    record: HttpRecord,
    kind: Box<dyn Kind + 'a>,
    supply: Supply,
    /// The number of keys of the log that chooses the items, if one does.
    logged_keys: Option<u32>,
}

/// Estimates how many requests the load of `job` sends, including its warm-up.
fn demand(job: &TrialSpec, is_sliced: bool) -> Demand {
    let requests = if let Load::Closed { think, .. } = job.cell.load {
        let rate = f64::from(job.cell.clients.total()) / (think + REPLY_MIN).as_secs_f64();
        // The unmeasured load around a slice is no longer than the slice.
        let load = if is_sliced { 2 * job.measure } else { job.measure };
        rate.min(CLOSED_RATE_MAX) * (job.warmup + load).as_secs_f64()
    } else {
        job.cell.load.legs(job.warmup, job.measure).iter().map(Leg::operations).sum()
    };
    Demand {
        requests,
        is_open_loop: job.cell.load.arrivals().is_some(),
        threads: job.cell.clients.instances,
    }
}

/// The items and users for the keys of `visits`; `None` if they have no keys.
fn logged_supply(visits: &Visits, kind: &dyn Kind, client: &AppClient<'_>) -> Option<Supply> {
    let mut items_max = kind.logged_keys_max();
    if client.workload.terms.quota().is_some() {
        // The checker takes each item for a quota of its own, so no two may have the same user.
        items_max = items_max.min(client.briefing.users.count().try_into().unwrap_or(u32::MAX));
    }

    let requests = requests_by_item(visits, items_max);
    (!requests.is_empty()).then(|| kind.logged_supply(&requests))
}

impl<'a> ApplicationTrial<'a> {
    /// If `job` tests an application, creates its items and tells its agents about them. `visits`
    /// are its arrivals, if its load is a replay or a crowd.
    pub(super) async fn open(
        testbed: &Testbed,
        job: &'a TrialSpec,
        visits: Option<&Visits>,
        is_sliced: bool,
        folder: &Path,
        assignments: &mut [Assignment],
    ) -> Result<Option<Self>> {
        let Some((_, workload)) = job.cell.application() else { return Ok(None) };
        let mut client = testbed.client(&job.cell, workload)?;
        let kind = kinds::of(workload);
        let logged_keys = job.cell.traffic().and_then(|traffic| traffic.recording()?.keys);
        let logged = logged_keys.and(visits).and_then(|it| logged_supply(it, &*kind, &client));
        let supply = logged.unwrap_or_else(|| kind.supply(demand(job, is_sliced)));
        let Supply { items, users, hot_buyers, .. } = supply;

        let first_user = client.reset(users, kind.needs_new_users()).await?;
        client.log_in().await?;
        let mut record = client.create_supply(&supply).await?;
        if let Log::Sale(log) = &mut record.log {
            log.unloaded = testbed.applications.unloaded.get(&job.cell.head.id).cloned();
        }
        record.cost = testbed.applications.costs.get(&job.cell.head.id).cloned();
        // If the controller is killed, the trial can still be checked by its replies.
        write_json(&folder.join(RECORD_FILE), &record)?;

        let clients = job.cell.clients;
        let is_open_loop = job.cell.load.arrivals().is_some();
        let mut briefing = Briefing {
            first_item: record.first_item,
            first_user,
            items,
            hot_buyers,
            closed: if is_open_loop { None } else { Some((clients.instances, clients.workers)) },
            is_open_loop,
            ceiling: client.briefing.ceiling.map(|ceiling| ceiling.shared_by(clients.instances)),
            ..client.briefing.clone()
        };
        briefing.users.rows.truncate((first_user + users).try_into()?);
        for assignment in assignments {
            assignment.workload_options =
                HttpWorkload::briefed(&assignment.workload_options, &briefing);
        }

        Ok(Some(Self { client, record, kind, supply, logged_keys }))
    }

    /// Runs `load`, and meanwhile expires the entry of a cache or contends in a sale.
    pub(super) async fn beside<T>(trial: Option<&mut Self>, load: impl Future<Output = T>) -> T {
        let accompanying = async {
            if let Some(trial) = trial
                && let Err(error) = trial
                    .kind
                    .run_beside_load(&trial.client, &mut trial.record, &trial.supply)
                    .await
            {
                trial.record.error = Some(error.to_string().replace("\n ", ":"));
            }
            std::future::pending().await
        };
        tokio::select! {
            loaded = load => loaded,
            never = accompanying => never,
        }
    }

    /// Saves what the application stored or rebuilt during the load, and returns warnings.
    pub(super) async fn close(
        mut self,
        context: &mut TrialContext<'_>,
        folder: &Path,
        facts: &TrialFacts,
    ) -> Result<Vec<Message>> {
        let requests = requests(folder, facts, &self.record)?;
        self.record.users =
            self.client.briefing.users.names(requests.iter().map(|request| request.user));
        let observing = self.kind.observe(&self.client, &mut self.record, &requests);
        if let Some(Err(error)) = context.signals.spare(observing).await {
            self.record.error = Some(error.to_string().replace("\n ", ":"));
        }
        write_json(&folder.join(RECORD_FILE), &self.record)?;

        Ok(Vec::from_iter(self.shortage(&requests)))
    }

    /// A warning if the load, which sent `requests`, ran out of users or items.
    fn shortage(&self, requests: &[HttpRequest]) -> Option<Message> {
        let count = self.client.briefing.users.count();
        let terms = &self.client.workload.terms;

        let largest_stock = self.supply.stocks.iter().max().copied();
        if let Some(stock) = largest_stock.or(self.supply.hot_buyers.map(|_| self.supply.stock)) {
            let wanted = u64::from(stock).min(requests.len() as u64);
            let are_few = terms.per_user().is_some_and(|limit| count * u64::from(limit) < wanted);
            return are_few.then(|| message!("app-users-ran-out", count));
        }

        if let Some(count_keys) = self.logged_keys {
            let has_own_quotas = terms.quota().is_some_and(|quota| !quota.is_shared());
            let are_few = has_own_quotas && count < count_keys.into();
            return are_few.then(|| message!("app-replay-users-shared", count_keys, count));
        }

        let ran_out = (self.record.sale().is_some() || self.record.invariants().is_some())
            && requests.last().is_some_and(|last| last.item + 1 == self.supply.items);
        ran_out.then(|| message!("app-items-ran-out", count = self.supply.items))
    }
}

/// Ends any remaining effect of a fault on the application. Returns why the run cannot continue, if
/// so: a connection was denied, or an instance that no fault killed has exited.
pub(super) async fn unexpected_exit(testbed: &Testbed, agents: &[AgentFacts]) -> Option<String> {
    let running = testbed.application().ok()?;
    running.release();
    if let Some(denials) = running.launch.denials() {
        return Some(denials.replace('\n', "; "));
    }

    let mut spared =
        running.instances.iter().zip(agents).filter(|(_, agent)| agent.obituary.is_none());
    let (instance, exit) = spared.find_map(|(instance, _)| Some((instance, instance.exit()?)))?;
    instance.with_log(&exit).await.lines().next().map(str::to_owned)
}
