//! What the checks of an application work with: its users, its instances, and the items of a case.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use nix::sys::signal::Signal;
use results::audit::message::{Code, Message};
use results::audit::timeline::{Kind, Step};
use results::history::event::Outcome;
use results::internal::http::{HttpRecord, HttpRequest};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};
use traffic::proxy::condition::{Condition, Door};
use traffic::proxy::tap::now_us;
use workloads::internal::{HttpWorkload, Prepared};

use crate::application::client::{AppClient, Asked, LOGGED_IN};
use crate::application::commands::Key;
use crate::application::kinds;
use crate::application::process::instance::Instance;
use crate::application::process::routes::name;
use crate::application::running::Running;
use crate::application::wire::Wire;
use crate::audit::application::ending::Events;
use crate::audit::application::measurement::Measurement;
use crate::audit::application::trace::Trace;
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;
use crate::testbed::Testbed;

/// How many buyers take turns.
const fn buyers(workload: &HttpWorkload) -> u64 {
    if workload.has_login() { LOGGED_IN } else { 2_000 }
}

const POLL: Duration = Duration::from_millis(5);

/// The pause before another buyer tries, in a sale that does not respond.
pub(super) const PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Stage<'a> {
    pub(super) testbed: Mutex<&'a mut Testbed>,
    /// Taken from the testbed until [`Stage::leave`], so that a check can use both.
    running: Running,
    /// Whether its Redis is managed or disposable.
    pub(super) owns_redis: bool,
    /// Whether a check has left the instances in a state that would affect the next.
    pub(super) is_spoiled: Cell<bool>,
    /// Whether each instance stored orders itself before any fault.
    pub(super) all_store_orders: bool,
    /// The locks that requests have asked for, and may have left behind.
    pub(super) locks: RefCell<HashSet<Key>>,
    /// The calls that the application carries out only once after the same steps, although it
    /// answers a repeat as done.
    pub(super) merged_calls: RefCell<HashSet<u8>>,
    pub(super) client: AppClient<'a>,
    pub(super) wire: Wire,
    /// The lease that the scenario states, until a lock was seen on its server.
    pub(super) lease: Cell<Duration>,
    /// That of a rate limiter, once a check has needed it.
    pub(super) measurement: OnceCell<Rc<Measurement>>,
    /// The commands of a cache's update, once a check has needed them.
    pub(super) update: tokio::sync::OnceCell<Trace>,
    began: Moment,
    /// When each user last got a reply.
    replied: RefCell<HashMap<u32, Moment>>,
    first_buyer: u64,
    buyers: Cell<u64>,
}

/// The items of one case, and the requests for them so far.
#[derive(Clone)]
pub(super) struct Case {
    pub(super) record: HttpRecord,
    pub(super) requests: RefCell<Vec<HttpRequest>>,
    /// The request that [`Stage::ask`] sends.
    pub(super) call: u8,
    /// The requests whose steps were sent ahead, so that no trap catches those.
    pub(super) prepared: Vec<(HttpRequest, Prepared)>,
}

/// The request `call` of `buyer` to `instance`, for the first item of a case.
pub(super) fn wanted(call: u8, instance: usize, buyer: u32) -> HttpRequest {
    HttpRequest {
        call,
        ..HttpRequest::new(0, buyer, instance.try_into().unwrap_or(u8::MAX), Moment::now().0)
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
        let (_, workload) = cell.application().context("the cell has no application")?;
        let mut client = testbed.client(cell, workload)?;
        let first_buyer =
            client.reset(buyers(workload), kinds::of(workload).needs_new_users()).await?;
        client.log_in().await?;
        let running = testbed.applications.running.take().context("no application is running")?;
        let redis = plan.backends.spec(BackendKind::Redis);
        Ok(Self {
            testbed: testbed.into(),
            owns_redis: redis
                .is_some_and(|spec| spec.external().iter().all(|server| server.disposable)),
            is_spoiled: Cell::new(false),
            all_store_orders: false,
            locks: RefCell::default(),
            merged_calls: RefCell::default(),
            client,
            wire: running.launch.wire.clone(),
            running,
            lease: cell.lock.lease.into(),
            measurement: OnceCell::new(),
            update: tokio::sync::OnceCell::new(),
            began: Moment::now(),
            replied: RefCell::default(),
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
        self.client.briefing.urls.len()
    }

    /// The instance after `instance`.
    pub(super) fn other(&self, instance: usize) -> usize {
        (instance + 1) % self.count()
    }

    pub(super) fn buyer(&self) -> u32 {
        self.client.briefing.users.buyer(
            self.first_buyer
                + self.buyers.replace(self.buyers.get() + 1) % buyers(self.client.workload),
        )
    }

    /// Since when `buyer` has certainly sent nothing, or else anyone.
    pub(super) fn idle_since(&self, buyer: Option<u32>) -> Moment {
        let replied = self.replied.borrow();
        *buyer
            .map_or_else(|| replied.values().max(), |buyer| replied.get(&buyer))
            .unwrap_or(&self.began)
    }

    /// Whether the next buyer has never sent a request.
    pub(super) fn has_new_buyers(&self) -> bool {
        self.client.briefing.users.rows.is_empty()
            && self.buyers.get() < buyers(self.client.workload)
    }

    /// Creates the items of a case, and starts to record.
    pub(super) async fn offer(&self, items: u32, stock: u32) -> Result<Case> {
        let record = self.client.offer(items, stock).await?;
        self.wire.start_recording();
        Ok(Case { record, requests: RefCell::default(), call: 0, prepared: Vec::new() })
    }

    /// Lets `buyer` ask `instance` for the first item of `case`.
    pub(super) async fn ask(&self, case: &Case, instance: usize, buyer: u32) -> Asked {
        self.ask_for(case, wanted(case.call, instance, buyer)).await
    }

    fn share_steps(&self, one: &HttpRequest, other: &HttpRequest) -> bool {
        (one.buyer, one.call) == (other.buyer, other.call)
            && (one.instance == other.instance || !self.client.has_local_sessions)
    }

    /// Sends the steps of the `wanted` request, unless its user has sent them ahead.
    pub(super) async fn prepare(&self, case: &Case, wanted: &HttpRequest) -> Prepared {
        match case.prepared.iter().find(|(other, _)| self.share_steps(other, wanted)) {
            Some((_, prepared)) => prepared.clone(),
            None => self.client.prepare(&case.record, wanted).await,
        }
    }

    /// Sends the steps of `requests` now, and starts to record anew.
    pub(super) async fn prepare_ahead(&self, case: &mut Case, requests: &[HttpRequest]) {
        for request in requests.iter().filter(|_| self.client.workload.has_steps()) {
            let prepared = self.prepare(case, request).await;
            case.prepared.push((*request, prepared));
        }
        self.wire.start_recording();
    }

    /// Lets later requests send their own steps. Of the requests that the application takes for
    /// one, only one still counts.
    pub(super) fn end_preparation(&self, case: &mut Case) {
        let merged = self.merged_calls.borrow();
        for (prepared, _) in case.prepared.drain(..) {
            let copies = case.requests.get_mut().iter_mut().filter(|request| {
                merged.contains(&request.call)
                    && (request.succeeded() || request.is_in_doubt())
                    && request.sent >= prepared.sent
                    && self.share_steps(request, &prepared)
            });
            for copy in copies.sorted_by_key(|copy| !copy.succeeded()).skip(1) {
                copy.outcome = Outcome::Refused;
            }
        }
    }

    /// A new item that has had these `calls` one after another, from one `user` or else from new ones.
    pub(super) async fn item_after(
        &self,
        stock: u32,
        calls: &[u8],
        user: Option<u32>,
    ) -> Result<Case> {
        let case = self.offer(1, stock).await?;
        for call in calls {
            self.ask_for(&case, wanted(*call, 0, user.unwrap_or_else(|| self.buyer()))).await;
            if case.record.invariants().is_none() || self.client.watch.is_queued.get() {
                self.settle(&mut case.clone()).await?;
            }
        }
        Ok(case)
    }

    pub(super) async fn ask_for(&self, case: &Case, wanted: HttpRequest) -> Asked {
        let prepared = self.prepare(case, &wanted).await;
        let instance = name(wanted.instance.into());
        let step = |kind, text| self.wire.add(Step::new(now_us(), kind, &instance, text));
        // Its outcome stays unknown if it is abandoned.
        let index = case.requests.borrow().len();
        case.requests.borrow_mut().push(wanted);
        let asked = self
            .client
            .ask_after(&case.record, wanted, &prepared, |call| step(Kind::Call, call.to_owned()))
            .await;
        self.replied.borrow_mut().insert(wanted.buyer, Moment::now());
        step(Kind::Return, asked.reply.clone());
        case.requests.borrow_mut()[index] = asked.request;
        asked
    }

    /// Like [`Self::ask`], but waits no longer than a user does.
    pub(super) async fn ask_in_time(
        &self,
        case: &Case,
        instance: usize,
        buyer: u32,
    ) -> Option<Asked> {
        timeout(self.client.workload.timeout(), self.ask(case, instance, buyer)).await.ok()
    }

    /// Kills `instance`. What its proxies hold back is dropped.
    pub(super) fn kill(&self, instance: usize) -> Result<()> {
        self.note(Some(instance), Code::Crashed);
        let instance = &self.instances()[instance];
        instance.signal(Signal::SIGKILL)?;
        instance.routes.set(None, &reset());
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
        self.instances().iter().for_each(|instance| instance.routes.set(Some(backend), condition));
    }

    /// Removes the traps, and delivers what they hold back.
    pub(super) fn release(&self) {
        self.running.release();
    }

    /// Ends every fault, and starts the instances that have exited, as whoever runs the application would.
    pub(super) async fn heal(&mut self) -> Result<()> {
        self.release();
        self.instances()
            .iter()
            .for_each(|instance| instance.routes.set(None, &Condition::default()));
        self.start().await
    }

    /// Starts the instances that are not running. A request to see whether they are ready would disturb the case.
    async fn start(&mut self) -> Result<()> {
        if !self.instances().iter().all(Instance::is_running) {
            self.running.start().await?;
            sleep(self.running.unready_for).await;
            if self.client.has_local_sessions
                || self.client.briefing.users.sessions.values().any(Vec::is_empty)
            {
                self.client.log_in().await?;
            }
        }
        Ok(())
    }

    /// Waits for the effects of the requests of `case`, and returns those by item and time.
    pub(super) async fn settle(&self, case: &mut Case) -> Result<Vec<HttpRequest>> {
        let mut requests = case.requests.borrow().clone();
        requests.sort_by_key(|request| (request.item, request.sent));
        case.record.users =
            self.client.briefing.users.names(requests.iter().map(|request| request.buyer));
        kinds::of(self.client.workload).observe(&self.client, &mut case.record, &requests).await?;
        Ok(requests)
    }

    /// Lets `case` settle, and ends the recording.
    pub(super) async fn close(&self, case: &mut Case) -> Result<Events> {
        Ok(Events { requests: self.settle(case).await?, recording: self.wire.end_recording() })
    }

    pub(super) async fn restart(&mut self, instance: usize) -> Result<()> {
        self.running.instances[instance].kill();
        self.start().await
    }

    /// Stops all instances, and runs the scenario's `reset` and `each-user` again.
    pub(super) async fn start_over(&mut self) -> Result<()> {
        self.running.instances.iter_mut().for_each(Instance::kill);
        self.first_buyer = self
            .client
            .reset(buyers(self.client.workload), kinds::of(self.client.workload).needs_new_users())
            .await?;
        Ok(())
    }
}
