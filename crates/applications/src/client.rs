//! The controller's client for one workload: it creates items and users, and sends single requests.

use std::cell::Cell;
use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use anyhow::{Result, anyhow};
use futures_util::{StreamExt as _, stream};
use history::event::Outcome;
use history::http::record::{HttpRecord, Log};
use history::http::request::HttpRequest;
use history::http::staleness::Updates;
use itertools::Itertools as _;
use strategies::application::client::Failure;
use strategies::application::message::Request;
use strategies::application::redaction::Redactor;
use strategies::clock::Moment;
use workloads::http::HttpWorkload;
use workloads::http::briefing::Briefing;
use workloads::http::sender::{Answer, Prepared, Sender, StoppedStep};
use workloads::http::terms::Terms;
use workloads::http::users::{USER, UUID};

use crate::never::Watch;
use crate::process::launch::scrub_logs;
use crate::running::Running;
use crate::stores::Stores;
use crate::supply::Supply;
use crate::wire::Wire;

/// The number of the first item. No item is used twice, so that neither a late request nor a cache
/// of the application meets a new stock. The start is random for the same reason, and leaves room
/// below 2^31.
static FIRST_ITEM: LazyLock<u64> = LazyLock::new(|| rand::random_range(10_000_000..900_000_000));
static NEXT_ITEM: LazyLock<AtomicU64> = LazyLock::new(|| (*FIRST_ITEM).into());

/// The numbers of all items so far.
pub fn issued_items() -> Range<u64> {
    *FIRST_ITEM..NEXT_ITEM.load(Ordering::Relaxed)
}

/// How much longer than `timeout` the controller waits, for a cold instance or a held request.
const LENIENCE: Duration = Duration::from_secs(70);

/// How many users take turns if each must log in. Logins are limited because password hashes are
/// slow on purpose.
pub const LOGGED_IN: u64 = 200;

/// The most users who log in for a load that needs many different ones.
pub(super) const LOGGED_IN_MAX: u32 = 20_000;

const LOGINS_AT_ONCE: usize = 8;

/// Prepares the data of one workload, and sends the controller's own requests.
pub struct AppClient<'a> {
    pub workload: &'a HttpWorkload,
    pub stores: Stores,
    pub briefing: Briefing,
    pub(crate) wire: Wire,
    pub watch: Watch,
    pub redactor: Arc<Redactor>,
    /// Whether all requests go to one URL that is not known to have several instances.
    pub may_be_one_instance: bool,
    sender: Sender,
    /// Whether each instance knows only the sessions that it has created.
    pub has_local_sessions: bool,
    /// The folder with the logs of the application.
    logs: PathBuf,
    /// The number of each user in the users file, by their value in the column `user`.
    user_numbers: HashMap<String, u32>,
}

/// A request that the controller has sent, and its answer.
pub struct Response {
    pub request: HttpRequest,
    pub(crate) answer: Answer,
    /// The request as text, without secrets.
    pub call: String,
    /// The reply as text, without secrets.
    pub reply: String,
}

impl Response {
    pub fn succeeded(&self) -> bool {
        self.request.succeeded()
    }

    /// Its status, if that is 500 or above and no rule of the workload matches the reply.
    pub fn undeclared_server_error(&self) -> Option<u16> {
        let status = self.answer.reply.as_ref().ok()?.status;
        (status >= 500 && self.answer.matched.is_empty()).then_some(status)
    }
}

/// How many users take turns, if each must log in and the workload would otherwise use any number.
fn login_pool(workload: &HttpWorkload) -> Option<u64> {
    if !workload.has_login() {
        return None;
    }
    match workload.terms {
        Terms::Sale { buyers, is_hot, is_stock_auto, per_user, .. } => {
            // With a limit for each user, every unit of a hot item needs another buyer.
            let needs_many = (is_hot || is_stock_auto) && per_user.is_some();
            let pool = if needs_many { LOGGED_IN_MAX.into() } else { LOGGED_IN };
            Some(pool.max(buyers.into()))
        }
        Terms::Invariants(_) => Some(LOGGED_IN),
        Terms::Limiter { .. } | Terms::Cache { .. } => None,
    }
}

impl<'a> AppClient<'a> {
    pub fn new(
        workload: &'a HttpWorkload,
        stores: Stores,
        mut briefing: Briefing,
        running: &Running,
    ) -> Result<Self> {
        if let Some(pool) = login_pool(workload) {
            briefing.users.pool = Some(pool);
        }
        let sender = workload
            .sender(&briefing, workload.timeout() + LENIENCE)
            .map_err(|error| anyhow!(error))?;

        let numbers = (1..).take(briefing.users.rows.len());
        let user_numbers =
            numbers.map(|user| (briefing.users.value(user, USER).into_owned(), user)).collect();

        // The values in `each-user` are those of people, and no finding rests on them.
        let redactor = Arc::clone(&running.launch.redactor);
        for statement in workload.statements.iter().filter(|it| it.option != "each-user") {
            redactor.allow_words_of(&statement.text);
        }

        Ok(Self {
            workload,
            stores,
            briefing,
            wire: running.launch.wire.clone(),
            watch: Watch::default(),
            redactor,
            may_be_one_instance: running.launch.application.may_be_one_instance(),
            sender,
            has_local_sessions: running.has_local_sessions,
            logs: running.launch.logs.clone(),
            user_numbers,
        })
    }

    /// Runs `reset`, creates `count` users for [`Self::log_in`], and returns the index of the
    /// first. If they `are_new`, no earlier call has used their indices.
    pub async fn reset(&mut self, count: u64, are_new: bool) -> Result<u64> {
        let statements = |option| self.workload.statements_of(option);
        self.stores.run(statements("reset"), &[()], |(), _| "".into()).await?;

        // New users take their indices from the counter of items, which never repeats a number.
        let first = if are_new { NEXT_ITEM.fetch_add(count, Ordering::Relaxed) } else { 0 };
        let users = &self.briefing.users;
        let created = if self.workload.has_login() || statements("each-user").count() > 0 {
            let indices = first..first + count.min(users.count());
            indices.map(|index| users.number(index)).unique().collect_vec()
        } else {
            Vec::new()
        };
        self.stores
            .run(statements("each-user"), &created, |user, name| users.value(*user, name))
            .await?;

        // An entry without sessions marks a user for `log_in`.
        self.briefing.users.sessions.clear();
        if self.workload.has_login() {
            self.briefing.users.sessions.extend(created.into_iter().map(|user| (user, Vec::new())));
        }

        if let Some(mix) = self.workload.terms.mix() {
            self.watch = Watch::new(&self.stores, mix).await?;
        }
        Ok(first)
    }

    /// Gives the users of the last reset new sessions.
    pub async fn log_in(&mut self) -> Result<()> {
        let users = &self.briefing.users;
        let mask = &*self.stores.mask;
        if users.sessions.is_empty() {
            return Ok(());
        }

        let sessions_per_user = if self.has_local_sessions { self.briefing.urls.len() } else { 1 };
        let instances = (0..=u8::MAX).take(sessions_per_user);
        let logins =
            users.sessions.keys().cartesian_product(instances).map(async |(user, instance)| {
                anyhow::Ok((*user, self.sender.log_in(users, *user, instance, mask).await?))
            });

        // After a failure no further login starts, but those in flight finish, so that their
        // secrets are known.
        let has_failed = Cell::new(false);
        let running = stream::iter(logins.take_while(|_| !has_failed.get()))
            .buffered(LOGINS_AT_ONCE)
            .inspect(|login| has_failed.set(has_failed.get() || login.is_err()));
        let ended: Vec<_> = self.wire.unrecorded(running.collect()).await;
        scrub_logs(&self.logs, mask)?;

        let sessions = ended.into_iter().process_results(|logins| logins.into_group_map())?;
        self.briefing.users.sessions = sessions.into_iter().collect();
        Ok(())
    }

    /// Creates `items` new items with this `stock`, and returns an empty record for them.
    pub async fn create_items(&self, items: u32, stock: u32) -> Result<HttpRecord> {
        self.create_supply(&Supply { items, stock, ..Supply::default() }).await
    }

    /// Creates the items of `supply`, and returns an empty record for them.
    pub async fn create_supply(&self, supply: &Supply) -> Result<HttpRecord> {
        let Supply { items, stock, ref stocks, .. } = *supply;
        let mut log = self.workload.terms.log();
        if let Log::Sale(sale) = &mut log {
            sale.stock = stock;
            sale.stocks.clone_from(stocks);
        }

        let first_item = NEXT_ITEM.fetch_add(items.into(), Ordering::Relaxed);
        let indices = (0..items).collect_vec();
        let value = |index: &u32, name: &str| {
            match (name, &log) {
                ("stock", Log::Sale(sale)) => sale.stock_of(*index).to_string(),
                (UUID, _) => uuid::Uuid::new_v4().to_string(),
                _ => (first_item + u64::from(*index)).to_string(),
            }
            .into()
        };
        self.stores.run(self.workload.statements_of("each-item"), &indices, value).await?;
        self.wire.focus(first_item);
        let may_be_one_instance = self.may_be_one_instance;
        Ok(HttpRecord { may_be_one_instance, ..HttpRecord::new(first_item, log) })
    }

    /// Expires the cache entry of `item`, if it has one.
    pub async fn expire(&self, item: u64) -> Result<()> {
        let statements = self.workload.statements_of("expire");
        self.stores.run(statements, &[item], |item, _| item.to_string().into()).await
    }

    /// The number of the user whom the application knows as `name`; `None` if there is no such
    /// user, or if the requests name no user.
    pub(super) fn user_named(&self, name: &str) -> Option<u32> {
        if !self.workload.names_user() {
            None
        } else if self.user_numbers.is_empty() {
            name.parse().ok()
        } else {
            self.user_numbers.get(name).copied()
        }
    }

    /// The request that `Self::ask` sends, without secrets.
    pub fn show(&self, record: &HttpRecord, wanted: &HttpRequest) -> String {
        let item = record.first_item + u64::from(wanted.item);
        self.sender.show_request(item, &self.briefing.users, wanted, None)
    }

    /// Sends the `wanted` request for an item of `record`.
    pub(crate) async fn ask(&self, record: &HttpRecord, wanted: HttpRequest) -> Response {
        self.ask_prepared(record, wanted, &self.prepare(record, &wanted).await, |_| ()).await
    }

    /// Sends the steps that precede the `wanted` request.
    pub async fn prepare(&self, record: &HttpRecord, wanted: &HttpRequest) -> Prepared {
        let item = record.first_item + u64::from(wanted.item);
        let prepared = Box::pin(self.sender.prepare(item, &self.briefing.users, wanted)).await;
        self.sender.mask_tokens(&prepared, &self.stores.mask);
        prepared
    }

    /// Like `Self::ask`, without the steps. First passes the request to `announce`.
    pub async fn ask_prepared(
        &self,
        record: &HttpRecord,
        wanted: HttpRequest,
        prepared: &Prepared,
        announce: impl FnOnce(&str),
    ) -> Response {
        let Some(StoppedStep { request: call, answer }) = prepared.stopped_at.clone() else {
            let item = record.first_item + u64::from(wanted.item);
            let request = self.sender.request(item, &self.briefing.users, &wanted, prepared);
            return self.send(wanted, request, self.show(record, &wanted), announce).await;
        };

        // A step has failed or was rejected, and its answer counts for the request.
        announce(&call);
        let Moment(now) = Moment::now();
        let request = HttpRequest {
            sent: now,
            ended: now,
            outcome: answer.outcome,
            ended_in_steps: true,
            ..wanted
        };
        Response { request, call, reply: self.sender.show(&answer), answer }
    }

    /// Sends the next of the `updates` of `item`, as the `wanted` user. Returns `None` if the
    /// workload has no `update` request.
    pub async fn update(
        &self,
        item: u64,
        wanted: &HttpRequest,
        updates: &mut Updates,
    ) -> Option<Response> {
        let version = updates.begin(Moment::now().0);
        let request = self.sender.update(item, &self.briefing.users, wanted, version)?;
        let call = self.sender.show_request(item, &self.briefing.users, wanted, Some(version));
        let mut asked = self.send(*wanted, request, call, |_| ()).await;

        let is_acknowledged = self.sender.acknowledges(&asked.answer);
        asked.request.outcome = if is_acknowledged { Outcome::Granted } else { Outcome::Unknown };
        updates.all.last_mut()?.acknowledged = is_acknowledged.then_some(asked.request.ended);
        Some(asked)
    }

    async fn send(
        &self,
        wanted: HttpRequest,
        request: Result<Request, Failure>,
        call: String,
        announce: impl FnOnce(&str),
    ) -> Response {
        let admission = self.sender.admit().await;
        announce(&call);

        let sent = Moment::now().0;
        let answer @ Answer { outcome, version, .. } =
            self.sender.send(admission, &wanted, request).await;
        let request = HttpRequest { sent, ended: Moment::now().0, outcome, version, ..wanted };
        Response { request, call, reply: self.sender.show(&answer), answer }
    }

    /// Sends later requests from this loopback address.
    pub fn connect_from(&self, source: Option<Ipv4Addr>) {
        self.sender.connect_from(source);
    }
}
