//! The steps that a trial of an application adds: its items are created before the load, and its
//! rows are read afterwards.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use results::history::event::Nanos;
use results::history::trial::{AgentFacts, TrialFacts};
use results::internal::http::{BOOKS_FILE, Books, CacheLog, HttpRequest, ITEMS_MAX, requests};
use results::text::message::text;
use strategies::clock::Moment;
use tokio::time::sleep;
use workloads::internal::{Briefing, HttpWorkload, Terms};

use crate::agent::protocol::Assignment;
use crate::application::storefront::Storefront;
use crate::plan::Load;
use crate::plan::load::Leg;
use crate::store::run_directory::write_json;
use crate::testbed::Testbed;
use crate::trial::spec::TrialSpec;
use crate::trial::stage::TrialContext;

/// The fastest reply and the highest rate that the items of a closed loop are planned for.
const REPLY_MIN: Duration = Duration::from_millis(1);
const CLOSED_RATE_MAX: f64 = 20_000.0;

const CONTENDER_PAUSE: Duration = Duration::from_millis(50);

pub(super) struct ApplicationTrial<'a> {
    front: Storefront<'a>,
    books: Books,
    items: u32,
    expiries: Vec<(Nanos, Nanos)>,
}

/// The number of items that the load of `job` can ask for. Each user of a rate limiter has one.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn items(job: &TrialSpec, workload: &HttpWorkload) -> u32 {
    let (clients, buyers) = match workload.terms {
        Terms::Sale { buyers, .. } => (job.cell.clients, buyers),
        Terms::Limit { users, .. } => return users,
        Terms::Cache { .. } => return 1,
    };
    let requests = if let Load::Closed { think, .. } = job.cell.load {
        let rate = f64::from(clients.total()) / (think + REPLY_MIN).as_secs_f64();
        rate.min(CLOSED_RATE_MAX) * (job.warmup + job.measure).as_secs_f64()
    } else {
        job.cell.load.legs(job.warmup, job.measure).iter().map(Leg::operations).sum()
    };
    // Random arrivals exceed their mean.
    let requests = requests + 6.0 * requests.sqrt();
    ((requests / f64::from(buyers)) as u32).saturating_add(clients.instances).min(ITEMS_MAX)
}

impl<'a> ApplicationTrial<'a> {
    /// If `job` tests an application, creates its items and tells its agents about them.
    pub(super) async fn open(
        testbed: &Testbed,
        job: &'a TrialSpec,
        folder: &Path,
        assignments: &mut [Assignment],
    ) -> Result<Option<Self>> {
        let Some((_, workload)) = job.cell.application() else { return Ok(None) };
        let (front, items) = (testbed.storefront(&job.cell, workload)?, items(job, workload));
        let terms = workload.terms.books();
        let users =
            u64::from(items) * u64::from(if terms.is_sale() { workload.terms.users() } else { 1 });
        let first_user = front.reset(users).await?;
        let books = front.offer(items, terms.stock).await?;
        front.wire.count_into(books.cache.clone());
        // If the controller is killed, the trial can still be checked by its replies.
        write_json(&folder.join(BOOKS_FILE), &books)?;
        let clients = job.cell.clients;
        let mut briefing = Briefing {
            first_item: books.first_item,
            first_user,
            items,
            closed: job
                .cell
                .load
                .arrivals()
                .is_none()
                .then_some((clients.instances, clients.workers)),
            is_open_loop: job.cell.load.arrivals().is_some(),
            ceiling: front.briefing.ceiling.map(|it| it.shared_by(clients.instances)),
            ..front.briefing.clone()
        };
        briefing.users.rows.truncate((first_user + users).try_into()?);
        for assignment in assignments {
            assignment.workload_options =
                HttpWorkload::briefed(&assignment.workload_options, &briefing);
        }
        Ok(Some(Self { front, books, items, expiries: Vec::new() }))
    }

    /// Runs `load`, and meanwhile expires the entry of a cache or contends in a sale.
    pub(super) async fn beside<T>(trial: Option<&mut Self>, load: impl Future<Output = T>) -> T {
        let accompanying = async {
            if let Some(trial) = trial
                && let Err(error) = trial.accompany().await
            {
                trial.books.error = Some(error.to_string().replace("\n ", ":"));
            }
            std::future::pending().await
        };
        tokio::select! {
            loaded = load => loaded,
            never = accompanying => never,
        }
    }

    async fn accompany(&mut self) -> Result<()> {
        match self.front.workload.terms {
            Terms::Sale { buyers, .. } => self.contend(buyers.into()).await,
            Terms::Cache { every, .. } => self.expire(every).await,
            Terms::Limit { .. } => Ok(()),
        }
    }

    /// While a fault holds back the write of an item, buys it from the next instance. Its own buyers
    /// give up before a lease ends, and the load moves on to other items.
    async fn contend(&mut self, buyers: u64) -> Result<()> {
        let Self { front, books, items, .. } = self;
        let range = books.first_item..books.first_item + u64::from(*items);
        loop {
            sleep(CONTENDER_PAUSE).await;
            let Some((holder, item)) = front.wire.caught_item(&range) else { continue };
            let (item, count) = (item - range.start, books.contenders.len());
            let user = ((item + 1) * buyers + count as u64) % (u64::from(*items) * buyers);
            let instance = (holder + 1) % front.briefing.urls.len();
            let buyer = front.briefing.users.buyer(user);
            let wanted =
                HttpRequest::new(item.try_into()?, buyer, instance.try_into()?, Moment::now().0);
            // Its outcome stays unknown if the load ends meanwhile.
            books.contenders.push(wanted);
            books.contenders[count] = front.ask(books, wanted).await.request;
        }
    }

    async fn expire(&mut self, every: Duration) -> Result<()> {
        loop {
            // If the load ends meanwhile, it may take effect at any later time.
            self.expiries.push((Moment::now().0, Moment::NEVER.0));
            self.front.expire(&self.books).await?;
            self.expiries.last_mut().into_iter().for_each(|it| it.1 = Moment::now().0);
            sleep(every).await;
        }
    }

    /// Saves the rows or the rebuilds, and returns warnings.
    pub(super) async fn close(
        mut self,
        context: &mut TrialContext<'_>,
        folder: &Path,
        facts: &TrialFacts,
    ) -> Result<Vec<String>> {
        let requests = requests(folder, facts, &self.books)?;
        let settled = context.signals.spare(self.front.settle(&mut self.books, &requests)).await;
        if let Some(Err(error)) = settled {
            (self.books.rows, self.books.error) =
                (None, Some(error.to_string().replace("\n ", ":")));
        }
        self.books.cache =
            self.front.wire.count_into(None).map(|log| CacheLog { expiries: self.expiries, ..log });
        write_json(&folder.join(BOOKS_FILE), &self.books)?;
        let ran_out =
            self.books.is_sale() && requests.last().is_some_and(|it| it.item + 1 == self.items);
        Ok(Vec::from_iter(ran_out.then(|| text!("app-items-ran-out", count = self.items))))
    }
}

/// Ends what a fault has left of its effect on the application, and says why an instance has exited
/// that no fault killed.
pub(super) async fn unexpected_exit(testbed: &Testbed, agents: &[AgentFacts]) -> Option<String> {
    let running = testbed.application().ok()?;
    running.release();
    let mut spared = running.instances.iter().zip(agents).filter(|it| it.1.obituary.is_none());
    let (instance, exit) = spared.find_map(|(it, _)| Some((it, it.exit()?)))?;
    instance.with_log(&exit).await.lines().next().map(str::to_owned)
}
