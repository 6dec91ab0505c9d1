//! What the checks of an application work with: its buyers, its instances, and the sale of a case.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use anyhow::{Context as _, Result};
use nix::sys::signal::Signal;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::audit::timeline::{Kind, Step, condensed};
use results::internal::http::{Anomaly, Balance, Books, HttpRequest};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::sync::Mutex;
use tokio::time::sleep;
use traffic::proxy::condition::{Condition, Door};
use traffic::proxy::tap::now_us;

use crate::application::instance::{Instance, name};
use crate::application::running::Running;
use crate::application::storefront::{Asked, Storefront};
use crate::application::wire::{Recording, Wire};
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;
use crate::testbed::Testbed;

/// The buyers take turns.
const BUYERS: u64 = 2_000;

/// The stock of an item that must not sell out.
pub(super) const AMPLE_STOCK: u32 = 100;

/// How long an instance may take to sell again after a fault.
const RECOVERS_WITHIN: Duration = Duration::from_secs(30);

const POLL: Duration = Duration::from_millis(5);

/// The pause before another buyer tries, in a sale that does not respond.
pub(super) const PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Stage<'a> {
    pub(super) testbed: Mutex<&'a mut Testbed>,
    /// Taken from the testbed until [`Stage::leave`], so that a check can use both.
    running: Running,
    /// Whether its Redis is managed or disposable.
    pub(super) owns_redis: bool,
    /// Whether an instance has not recovered from a fault.
    stuck: Cell<bool>,
    pub(super) front: Storefront<'a>,
    pub(super) wire: Wire,
    /// The lease that the scenario states, until a lock was seen on its server.
    pub(super) lease: Cell<Duration>,
    first_buyer: u64,
    buyers: Cell<u64>,
}

/// The items of one case, and the requests for them so far.
#[derive(Clone)]
pub(super) struct Case {
    pub(super) books: Books,
    requests: RefCell<Vec<HttpRequest>>,
}

/// The result of a check.
pub(super) struct Ending {
    pub(super) outcome: Outcome,
    pub(super) messages: Vec<Message>,
    pub(super) timeline: Vec<Step>,
}

/// A sale after its rows were read.
pub(super) struct Closed {
    /// Its first violation, with a description.
    pub(super) violation: Option<(Anomaly, Message)>,
    pub(super) balances: Vec<Balance>,
    pub(super) requests: Vec<HttpRequest>,
    pub(super) recording: Recording,
}

impl Ending {
    pub(super) const PASS: Self =
        Self { outcome: Outcome::Pass, messages: Vec::new(), timeline: Vec::new() };

    pub(super) fn of(outcome: Outcome, message: Message) -> Self {
        Self { outcome, messages: vec![message], timeline: Vec::new() }
    }

    pub(super) fn unreached() -> Self {
        Self::of(Outcome::Inconclusive, Code::StepNotReached.into())
    }

    pub(super) fn not_applicable(reason: Code) -> Self {
        Self::of(Outcome::NotApplicable, reason.into())
    }

    pub(super) fn with_timeline(self, recording: &Recording) -> Self {
        Self { timeline: condensed(recording.steps.clone()), ..self }
    }
}

impl Closed {
    /// `outcome` if there was a violation in the `situation`, with the sentences that `explain` it.
    pub(super) fn ending(
        &self,
        outcome: Outcome,
        situation: Message,
        explain: impl FnOnce(Anomaly) -> Vec<Message>,
    ) -> Ending {
        let Some((anomaly, what)) = self.violation.clone() else { return Ending::PASS };
        self.with(outcome, [vec![situation, what], explain(anomaly)].concat())
    }

    /// `outcome`, with the recording as its timeline.
    pub(super) fn with(&self, outcome: Outcome, messages: Vec<Message>) -> Ending {
        Ending { outcome, messages, timeline: Vec::new() }.with_timeline(&self.recording)
    }
}

/// The condition of a proxy that resets every connection.
pub(super) fn reset() -> Condition {
    Condition { door: Door::Reset, ..Condition::default() }
}

/// Polls `found` for up to `limit`.
pub(super) async fn until<T>(limit: Duration, mut found: impl FnMut() -> Option<T>) -> Option<T> {
    let deadline = Moment::now() + limit;
    loop {
        match found() {
            None if Moment::now() < deadline => sleep(POLL).await,
            result => return result,
        }
    }
}

impl<'a> Stage<'a> {
    pub(super) async fn new(
        testbed: &'a mut Testbed,
        plan: &Plan,
        cell: &'a ResolvedCell,
    ) -> Result<Self> {
        let (_, sale) = cell.application().context("the cell has no application")?;
        let front = testbed.storefront(cell, sale)?;
        let first_buyer = front.reset(BUYERS).await?;
        let running = testbed.applications.running.take().context("no application is running")?;
        let redis = plan.backends.spec(BackendKind::Redis);
        Ok(Self {
            testbed: testbed.into(),
            owns_redis: redis
                .is_some_and(|it| it.external().iter().all(|server| server.disposable)),
            stuck: Cell::new(false),
            front,
            wire: running.launch.wire.clone(),
            running,
            lease: cell.lock.lease.into(),
            first_buyer,
            buyers: Cell::new(0),
        })
    }

    /// Keeps the application for the next audit.
    pub(super) fn leave(self) {
        self.testbed.into_inner().applications.running = Some(self.running);
    }

    /// Those that lockbench has started.
    pub(super) fn instances(&self) -> &[Instance] {
        &self.running.instances
    }

    pub(super) fn count(&self) -> usize {
        self.front.briefing.urls.len()
    }

    /// The instance after `instance`.
    pub(super) fn other(&self, instance: usize) -> usize {
        (instance + 1) % self.count()
    }

    pub(super) fn buyer(&self) -> u32 {
        self.front
            .briefing
            .users
            .buyer(self.first_buyer + self.buyers.replace(self.buyers.get() + 1) % BUYERS)
    }

    /// Creates the items of a case, and starts to record.
    pub(super) async fn offer(&self, items: u32, stock: u32) -> Result<Case> {
        let books = self.front.offer(items, stock).await?;
        self.wire.start_recording();
        Ok(Case { books, requests: RefCell::default() })
    }

    /// Lets `buyer` ask `instance` for the first item of `sale`.
    pub(super) async fn ask(&self, sale: &Case, instance: usize, buyer: u32) -> Asked {
        self.ask_for(sale, 0, instance, buyer).await
    }

    pub(super) async fn ask_for(
        &self,
        sale: &Case,
        item: u32,
        instance: usize,
        buyer: u32,
    ) -> Asked {
        let wanted = HttpRequest::new(item, buyer, instance.try_into().unwrap_or(u8::MAX), 0);
        let step = |kind, text| self.wire.add(Step::new(now_us(), kind, &name(instance), text));
        step(Kind::Call, self.front.show(&sale.books, &wanted));
        let asked = self.front.ask(&sale.books, wanted).await;
        step(Kind::Return, asked.reply.clone());
        sale.requests.borrow_mut().push(asked.request);
        asked
    }

    /// Sends new buyers to `instance` until one is sold a unit, for up to `limit`.
    pub(super) async fn sells(&self, sale: &Case, instance: usize, limit: Duration) -> bool {
        let deadline = Moment::now() + limit;
        while !self.ask(sale, instance, self.buyer()).await.succeeded() {
            if Moment::now() > deadline {
                return false;
            }
            sleep(PAUSE).await;
        }
        true
    }

    /// Kills `instance`. What its proxies hold back is dropped.
    pub(super) fn kill(&self, instance: usize) -> Result<()> {
        self.note(Some(instance), Code::Crashed);
        let instance = &self.instances()[instance];
        instance.group().map(|it| it.signal(Signal::SIGKILL)).transpose()?;
        instance.set(None, &reset());
        Ok(())
    }

    /// Records a fault of `instance`, or of a server.
    pub(super) fn note(&self, instance: Option<usize>, message: impl Into<Message>) {
        self.wire.add(Step::event(
            now_us(),
            &instance.map(name).unwrap_or_default(),
            message.into(),
        ));
    }

    /// Sets the condition of every proxy to `backend`.
    pub(super) fn set(&self, backend: BackendKind, condition: &Condition) {
        self.instances().iter().for_each(|it| it.set(Some(backend), condition));
    }

    /// Removes the traps, and delivers what they hold back.
    pub(super) fn release(&self) {
        self.running.release();
    }

    /// Reads the rows of `sale`, and ends the recording.
    pub(super) async fn close(&self, sale: Case) -> Result<Closed> {
        let Case { mut books, requests } = sale;
        let mut requests = requests.into_inner();
        requests.sort_by_key(|it| (it.item, it.sent));
        self.front.settle(&mut books, &requests).await?;
        if books.cache.is_some() {
            self.front.rebuilds(false).await;
        }
        let balances = books.balances(&requests);
        let mut counted = Anomaly::ALL.into_iter().filter(|it| books.proves(*it));
        let violation = counted.find_map(|anomaly| {
            let balance = balances.iter().find(|it| it.count(anomaly) > 0)?;
            Some((
                anomaly,
                Code::Violated.with([anomaly.name(), &balance.describe(anomaly, &books)]),
            ))
        });
        Ok(Closed { violation, balances, requests, recording: self.wire.end_recording() })
    }

    /// `ending`, or a defect if it is none and an instance no longer sells.
    pub(super) async fn unless_stuck(&self, ending: Ending) -> Result<Ending> {
        let sale = self.offer(1, AMPLE_STOCK).await?;
        for instance in 0..self.count() {
            let has_exited = self.instances()[instance].exit();
            if has_exited.is_none() && self.sells(&sale, instance, RECOVERS_WITHIN).await {
                continue;
            }
            self.stuck.set(true);
            // Whoever runs the application restarts an instance that gives up.
            if ending.outcome == Outcome::Defect || self.instances()[instance].exit().is_some() {
                return Ok(ending);
            }
            let stuck =
                Code::InstanceStuck.with([name(instance), RECOVERS_WITHIN.as_secs().to_string()]);
            return Ok(Ending::of(Outcome::Defect, stuck).with_timeline(&self.wire.end_recording()));
        }
        // The next case must not meet queued orders of this sale.
        self.close(sale).await.map(|_| ending)
    }

    pub(super) async fn restart(&mut self, instance: usize) -> Result<()> {
        self.running.instances[instance].kill();
        self.running.start().await
    }

    /// Undoes whatever a check has left, and restarts the instances if they need it.
    pub(super) async fn recover(&mut self) -> Result<()> {
        self.release();
        self.wire.end_recording();
        self.instances().iter().for_each(|it| it.set(None, &Condition::default()));
        if self.stuck.take() {
            self.running.instances.iter_mut().for_each(Instance::kill);
        }
        self.running.start().await
    }
}
