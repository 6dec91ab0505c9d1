//! The steps that a trial of an application adds: its items are created before the load, and its
//! rows are read afterwards.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use results::history::trial::{AgentFacts, TrialFacts};
use results::internal::sale::{BOOKS_FILE, Books, ITEMS_MAX, purchases};
use results::text::message::text;
use workloads::internal::{Briefing, HttpSale};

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

pub(super) struct Sale<'a> {
    front: Storefront<'a>,
    books: Books,
    items: u32,
}

/// The number of items that the load of `job` can ask for.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn items(job: &TrialSpec, sale: &HttpSale) -> u32 {
    let clients = job.cell.clients;
    let requests = if let Load::Closed { think, .. } = job.cell.load {
        let rate = f64::from(clients.total()) / (think + REPLY_MIN).as_secs_f64();
        rate.min(CLOSED_RATE_MAX) * (job.warmup + job.measure).as_secs_f64()
    } else {
        job.cell.load.legs(job.warmup, job.measure).iter().map(Leg::operations).sum()
    };
    // Random arrivals exceed their mean.
    let requests = requests + 6.0 * requests.sqrt();
    ((requests / f64::from(sale.buyers())) as u32).saturating_add(clients.instances).min(ITEMS_MAX)
}

impl<'a> Sale<'a> {
    /// If `job` tests an application, creates its items and tells its agents about them.
    pub(super) async fn open(
        testbed: &Testbed,
        job: &'a TrialSpec,
        folder: &Path,
        assignments: &mut [Assignment],
    ) -> Result<Option<Self>> {
        let Some((_, sale)) = job.cell.application() else { return Ok(None) };
        let (front, items) = (testbed.storefront(&job.cell, sale)?, items(job, sale));
        let buyers = u64::from(items) * u64::from(sale.buyers());
        front.reset(buyers).await?;
        let books = front.offer(items, sale.stock()).await?;
        // If the controller is killed, the trial can still be checked by its replies.
        write_json(&folder.join(BOOKS_FILE), &books)?;
        let clients = job.cell.clients;
        let mut briefing = Briefing {
            first_item: books.first_item,
            items,
            closed: job
                .cell
                .load
                .arrivals()
                .is_none()
                .then_some((clients.instances, clients.workers)),
            ceiling: front.briefing.ceiling.map(|it| it.shared_by(clients.instances)),
            ..front.briefing.clone()
        };
        briefing.users.rows.truncate(buyers.try_into()?);
        for assignment in assignments {
            assignment.workload_options =
                HttpSale::briefed(&assignment.workload_options, &briefing);
        }
        Ok(Some(Self { front, books, items }))
    }

    /// Saves the rows, and returns warnings.
    pub(super) async fn close(
        mut self,
        context: &mut TrialContext<'_>,
        folder: &Path,
        facts: &TrialFacts,
    ) -> Result<Vec<String>> {
        let requests = purchases(folder, facts)?;
        let settled = context.signals.spare(self.front.settle(&mut self.books, &requests)).await;
        if let Some(Err(error)) = settled {
            (self.books.rows, self.books.error) =
                (None, Some(error.to_string().replace("\n ", ":")));
        }
        write_json(&folder.join(BOOKS_FILE), &self.books)?;
        let ran_out = requests.last().is_some_and(|it| it.item + 1 == self.items);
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
