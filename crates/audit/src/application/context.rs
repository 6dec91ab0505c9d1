//! The application under audit, as the checks of every workload use it.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};
use std::time::Duration;

use anyhow::{Context as _, Result};
use applications::client::{AppClient, LOGGED_IN, Response};
use applications::commands::Key;
use applications::kinds;
use applications::process::instance::Instance;
use applications::process::routes::name;
use applications::running::Running;
use applications::wire::Wire;
use history::http::request::HttpRequest;
use history::timeline::{Kind, Step};
use nix::sys::signal::Signal;
use plan::Plan;
use plan::resolved::ResolvedCell;
use proxy::condition::{Condition, Door};
use proxy::tap::now_us;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use text::audit::{Code, Message};
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};
use trials::testbed::Testbed;
use workloads::http::HttpWorkload;
use workloads::http::sender::Prepared;

use crate::application::case::{Case, Preparation, ServerError, new_request};
use crate::application::check_result::Events;

/// The number of users who take turns, unless they have to log in.
const USERS: u64 = 2_000;

/// A running application, with the means to send it requests, record its commands and inject
/// faults.
pub(super) struct AuditContext<'a> {
    pub(super) testbed: Mutex<&'a mut Testbed>,
    /// The application's processes. They are moved out of the testbed until
    /// [`Self::return_to_testbed`], so that a check can borrow both.
    running: Running,
    pub(super) client: AppClient<'a>,
    /// Records the commands that the instances send to their servers, and sets traps for them.
    pub(super) wire: Wire,

    /// Whether the audit may change keys in Redis, because that is managed or disposable.
    pub(super) owns_redis: bool,
    /// The lease of the application's locks. It starts as the one that the scenario states, and is
    /// replaced by the TTL of a held lock whenever one is read from Redis.
    pub(super) lease: Cell<Duration>,
    /// The keys of the locks that requests may have left behind.
    pub(super) leftover_locks: RefCell<HashSet<Key>>,
    /// Whether a check has left the application in a state that would affect the next check.
    pub(super) needs_restore: Cell<bool>,

    /// The index of the first user in the pool of those who take turns.
    first_user: u64,
    /// The number of calls to [`Self::next_user`].
    users_taken: Cell<u64>,
    /// When each user last got a reply.
    last_replies: RefCell<HashMap<u32, Moment>>,
    created_at: Moment,
}

// Life cycle.
impl<'a> AuditContext<'a> {
    /// Takes the running application from `testbed`, resets its data and logs its users in.
    pub(super) async fn new(
        testbed: &'a mut Testbed,
        plan: &Plan,
        cell: &'a ResolvedCell,
    ) -> Result<Self> {
        let (_, workload) = cell.application().context("the cell has no application")?;
        let mut client = testbed.client(cell, workload)?;
        let first_user = reset_data(&mut client).await?;
        client.log_in().await?;

        let running = testbed.applications.running.take().context("no application is running")?;
        let wire = running.launch.wire.clone();

        // A managed Redis has no external servers.
        let redis = plan.backends.spec(BackendKind::Redis);
        let owns_redis =
            redis.is_some_and(|spec| spec.external().iter().all(|server| server.disposable));

        Ok(Self {
            testbed: testbed.into(),
            running,
            client,
            wire,
            owns_redis,
            lease: cell.lock.lease.into(),
            leftover_locks: RefCell::default(),
            needs_restore: Cell::new(false),
            first_user,
            users_taken: Cell::new(0),
            last_replies: RefCell::default(),
            created_at: Moment::now(),
        })
    }

    /// Hands the application back to the testbed, which keeps it running.
    pub(super) fn return_to_testbed(self) {
        self.testbed.into_inner().applications.running = Some(self.running);
    }

    /// Kills all instances, and runs the scenario's `reset` and `each-user` again.
    pub(super) async fn stop_and_reset(&mut self) -> Result<()> {
        self.running.instances.iter_mut().for_each(Instance::kill);
        self.first_user = reset_data(&mut self.client).await?;
        Ok(())
    }
}

// Instances and users.
impl AuditContext<'_> {
    /// The instances that lockbench has started. An application at `urls` has none.
    pub(super) fn instances(&self) -> &[Instance] {
        &self.running.instances
    }

    /// The number of instances that take requests, whether or not lockbench has started them.
    pub(super) fn instance_count(&self) -> usize {
        self.client.briefing.urls.len()
    }

    /// The instance after `instance`. The first follows the last.
    pub(super) fn next_instance(&self, instance: usize) -> usize {
        (instance + 1) % self.instance_count()
    }

    /// Takes the next user from the pool, which starts over when it is used up.
    pub(super) fn next_user(&self) -> u32 {
        let taken = self.users_taken.get();
        self.users_taken.set(taken + 1);

        let index = self.first_user + taken % pool_size(self.client.workload);
        self.client.briefing.users.number(index)
    }

    /// Whether the next user has certainly never sent a request. The users of a file may have.
    pub(super) fn has_new_users(&self) -> bool {
        let are_generated = self.client.briefing.users.rows.is_empty();
        are_generated && self.users_taken.get() < pool_size(self.client.workload)
    }

    /// The time since which `user` has certainly sent nothing. `None` stands for all users.
    pub(super) fn idle_since(&self, user: Option<u32>) -> Moment {
        let last_replies = self.last_replies.borrow();
        let last_reply = match user {
            Some(user) => last_replies.get(&user),
            None => last_replies.values().max(),
        };
        *last_reply.unwrap_or(&self.created_at)
    }
}

// Cases and their requests.
impl AuditContext<'_> {
    /// Creates a case with `items` new items, and starts a new recording. Only sales use `stock`.
    pub(super) async fn new_case(&self, items: u32, stock: u32) -> Result<Case> {
        let record = self.client.create_items(items, stock).await?;
        self.wire.start_recording();
        Ok(Case::new(record, stock))
    }

    /// Creates a case with one item, and sends `calls` for it one after another. They all come from
    /// `user`, or else each from the next user.
    pub(super) async fn new_case_after(
        &self,
        stock: u32,
        calls: &[u8],
        user: Option<u32>,
    ) -> Result<Case> {
        let case = self.new_case(1, stock).await?;
        for &call in calls {
            let user = user.unwrap_or_else(|| self.next_user());
            self.send_request(&case, new_request(call, 0, user)).await;

            // A workload with invariants waits only if a write was seen to follow its reply.
            if case.record.invariants().is_none() || self.client.watch.is_queued.get() {
                self.settle(&mut case.clone()).await?;
            }
        }
        Ok(case)
    }

    /// Sends the call of `case` for its first item, from `user` to `instance`.
    pub(super) async fn send(&self, case: &Case, instance: usize, user: u32) -> Response {
        self.send_request(case, new_request(case.call, instance, user)).await
    }

    /// Like [`Self::send`], but abandons the request after the workload's timeout.
    pub(super) async fn send_with_timeout(
        &self,
        case: &Case,
        instance: usize,
        user: u32,
    ) -> Option<Response> {
        timeout(self.client.workload.timeout(), self.send(case, instance, user)).await.ok()
    }

    /// Sends `request` after its earlier steps, and adds it to `case` and to the timeline.
    pub(super) async fn send_request(&self, case: &Case, request: HttpRequest) -> Response {
        let prepared = self.prepare(case, &request).await;

        // The request is listed first, so that it counts as unknown if this future is dropped.
        let index = case.requests.borrow().len();
        case.requests.borrow_mut().push(request);

        let instance = name(request.instance.into());
        let record_step = |kind, text| self.wire.add(Step::new(now_us(), kind, &instance, text));
        let record_call = |call: &str| record_step(Kind::Call, call.to_owned());
        let response =
            self.client.ask_prepared(&case.record, request, &prepared, record_call).await;

        self.last_replies.borrow_mut().insert(request.user, Moment::now());
        record_step(Kind::Return, response.reply.clone());
        case.requests.borrow_mut()[index] = response.request;
        if let Some(status) = response.undeclared_server_error() {
            case.server_errors.borrow_mut().push(ServerError { index, status });
        }
        response
    }

    /// Sends `requests` for the first item of `case`, each after the effects of the one before, and
    /// finishes the case.
    pub(super) async fn send_one_by_one(
        &self,
        case: &mut Case,
        requests: &[HttpRequest],
    ) -> Result<Events> {
        for (index, request) in requests.iter().enumerate() {
            if index > 0 {
                self.settle(&mut case.clone()).await?;
            }
            let request = new_request(request.call, request.instance.into(), request.user);
            self.send_request(case, request).await;
        }
        self.finish(case).await
    }

    /// Sends the earlier steps of `requests` now, and starts a new recording without them.
    pub(super) async fn prepare_ahead(&self, case: &mut Case, requests: &[HttpRequest]) {
        if self.client.workload.has_steps() {
            for &request in requests {
                let prepared = self.prepare(case, &request).await;
                case.preparations.push(Preparation { request, prepared });
            }
        }
        self.wire.start_recording();
    }

    /// Sends the earlier steps of `request`, unless they were sent ahead.
    async fn prepare(&self, case: &Case, request: &HttpRequest) -> Prepared {
        let sent_ahead =
            case.preparations.iter().find(|ahead| self.can_share_steps(&ahead.request, request));
        match sent_ahead {
            Some(preparation) => preparation.prepared.clone(),
            None => self.client.prepare(&case.record, request).await,
        }
    }

    /// Whether the earlier steps of one request also serve the other.
    pub(super) fn can_share_steps(&self, one: &HttpRequest, other: &HttpRequest) -> bool {
        let can_share_session = one.instance == other.instance || !self.client.has_local_sessions;
        one.user == other.user && one.call == other.call && can_share_session
    }

    /// Waits for the effects of the requests of `case`, and reads the stored data into its record.
    /// Returns the requests, sorted by item and time.
    pub(super) async fn settle(&self, case: &mut Case) -> Result<Vec<HttpRequest>> {
        let mut requests = case.requests.borrow().clone();
        requests.sort_by_key(|request| (request.item, request.sent));

        kinds::of(self.client.workload).observe(&self.client, &mut case.record, &requests).await?;
        Ok(requests)
    }

    /// Lets `case` settle, and ends the recording.
    pub(super) async fn finish(&self, case: &mut Case) -> Result<Events> {
        let requests = self.settle(case).await?;
        Ok(Events { requests, recording: self.wire.end_recording() })
    }

    /// Adds a fault or an observation to the timeline. Without an `instance`, it concerns a server
    /// or the whole application.
    pub(super) fn record_event(&self, instance: Option<usize>, message: impl Into<Message>) {
        let at_us = now_us();
        let instance = instance.map_or_default(name);
        self.wire.add(Step::event(at_us, &instance, message.into()));
    }
}

// Faults and recovery.
impl AuditContext<'_> {
    /// Kills `instance`, and drops the commands that its proxies hold back.
    pub(super) fn kill(&self, instance: usize) -> Result<()> {
        self.record_event(Some(instance), Code::Crashed);

        let instance = &self.instances()[instance];
        instance.signal(Signal::SIGKILL)?;
        instance.routes.set(None, &resetting_connections());
        Ok(())
    }

    /// Sets the condition of every instance's proxy to `backend`.
    pub(super) fn set_proxies(&self, backend: BackendKind, condition: &Condition) {
        for instance in self.instances() {
            instance.routes.set(Some(backend), condition);
        }
    }

    /// Removes all traps, delivers the commands that they hold back, and resumes paused instances.
    pub(super) fn release_traps(&self) {
        self.running.release();
    }

    /// Ends every fault, and starts the instances that have exited, as a process manager would.
    pub(super) async fn heal(&mut self) -> Result<()> {
        self.release_traps();
        for instance in self.instances() {
            instance.routes.set(None, &Condition::default());
        }
        self.start_stopped_instances().await
    }

    pub(super) async fn restart(&mut self, instance: usize) -> Result<()> {
        self.running.instances[instance].kill();
        self.start_stopped_instances().await
    }

    async fn start_stopped_instances(&mut self) -> Result<()> {
        if self.instances().iter().all(Instance::is_running) {
            return Ok(());
        }

        // A request that tests for readiness would disturb the case, so this waits for as long as
        // any instance has needed before.
        self.running.start().await?;
        sleep(self.running.unready_for).await;

        let lacks_sessions = self.client.briefing.users.sessions.values().any(Vec::is_empty);
        if self.client.has_local_sessions || lacks_sessions {
            self.client.log_in().await?;
        }
        Ok(())
    }
}

/// The condition of a proxy that resets every connection.
pub(super) fn resetting_connections() -> Condition {
    Condition { door: Door::Reset, ..Condition::default() }
}

/// The number of users who take turns.
const fn pool_size(workload: &HttpWorkload) -> u64 {
    if workload.has_login() { LOGGED_IN } else { USERS }
}

/// Runs the scenario's `reset` and creates the pool of users. Returns the index of the first.
async fn reset_data(client: &mut AppClient<'_>) -> Result<u64> {
    let workload = client.workload;
    client.reset(pool_size(workload), kinds::of(workload).needs_new_users()).await
}
