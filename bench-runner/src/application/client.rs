//! One workload as the controller sees it: it creates items and users, and sends single requests.

use std::cell::Cell;
use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, anyhow};
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use results::history::event::Outcome;
use results::internal::http::{HttpRecord, HttpRequest, Log, Updates};
use strategies::clock::Moment;
use strategies::internal::application::{Failure, Request};
use workloads::internal::{Answer, Briefing, HttpWorkload, Prepared, Sender, Terms, USER, UUID};

use crate::application::never::Watch;
use crate::application::process::launch::scrub_logs;
use crate::application::running::Running;
use crate::application::stores::Stores;
use crate::application::wire::Wire;

/// No item is used twice, so that neither a late request nor a cache of the application meets a new
/// stock. The start is random for the same reason, and leaves room below 2^31.
static FIRST_ITEM: LazyLock<u64> = LazyLock::new(|| rand::random_range(10_000_000..900_000_000));
static NEXT_ITEM: LazyLock<AtomicU64> = LazyLock::new(|| (*FIRST_ITEM).into());

/// The numbers of all items so far.
pub(super) fn issued_items() -> Range<u64> {
    *FIRST_ITEM..NEXT_ITEM.load(Ordering::Relaxed)
}

/// How much longer than `timeout` the controller waits, for a cold instance or a held request.
const LENIENCE: Duration = Duration::from_secs(70);

/// So many users take turns if each must log in, because a password hash is slow on purpose.
pub(crate) const LOGGED_IN: u64 = 200;

const LOGINS_AT_ONCE: usize = 8;

pub(crate) struct AppClient<'a> {
    pub(crate) workload: &'a HttpWorkload,
    pub(crate) stores: Stores,
    pub(crate) briefing: Briefing,
    pub(crate) wire: Wire,
    pub(crate) watch: Watch,
    sender: Sender,
    /// Whether each instance knows only the sessions that it has created.
    pub(crate) has_local_sessions: bool,
    logs: PathBuf,
    /// The buyer of each `user` in a file.
    buyers: HashMap<String, u32>,
}

/// A request of the controller.
pub(crate) struct Asked {
    pub(crate) request: HttpRequest,
    pub(crate) answer: Answer,
    /// The request and the reply, without secrets.
    pub(crate) call: String,
    pub(crate) reply: String,
}

impl Asked {
    pub(crate) fn succeeded(&self) -> bool {
        self.request.succeeded()
    }
}

impl<'a> AppClient<'a> {
    pub(crate) fn new(
        workload: &'a HttpWorkload,
        stores: Stores,
        mut briefing: Briefing,
        running: &Running,
    ) -> Result<Self> {
        let wire = running.launch.wire.clone();
        let logs = running.launch.logs.clone();
        if let Terms::Sale { buyers, is_hot, per_user, .. } = workload.terms
            && workload.has_login()
        {
            // With a limit for each user, every unit of a hot item needs another buyer.
            let pool = if is_hot && per_user.is_some() { 100 * LOGGED_IN } else { LOGGED_IN };
            briefing.users.pool = Some(pool.max(buyers.into()));
        } else if workload.terms.mix().is_some() && workload.has_login() {
            briefing.users.pool = Some(LOGGED_IN);
        }
        let sender = workload
            .sender(&briefing, workload.timeout() + LENIENCE)
            .map_err(|error| anyhow!(error))?;
        let numbers = (1..).take(briefing.users.rows.len());
        let buyers =
            numbers.map(|buyer| (briefing.users.value(buyer, USER).into_owned(), buyer)).collect();
        Ok(Self {
            workload,
            stores,
            briefing,
            wire,
            watch: Watch::default(),
            sender,
            has_local_sessions: running.has_local_sessions,
            logs,
            buyers,
        })
    }

    /// Runs `reset`, creates `count` users for [`Self::log_in`], and returns the index of the first. If they `are_new`, no
    /// earlier call has had them.
    pub(crate) async fn reset(&mut self, count: u64, are_new: bool) -> Result<u64> {
        let of = |option| self.workload.statements_of(option);
        let all = &self.briefing.users;
        self.stores.run(of("reset"), &[()], |(), _| "".into()).await?;
        let first = if are_new { NEXT_ITEM.fetch_add(count, Ordering::Relaxed) } else { 0 };
        let is_needed = self.workload.has_login() || of("each-user").count() > 0;
        let wanted = (first..first + count.min(all.count())).take_while(|_| is_needed);
        let buyers = wanted.map(|index| all.buyer(index)).unique().collect_vec();
        self.stores.run(of("each-user"), &buyers, |buyer, name| all.value(*buyer, name)).await?;
        let logins = buyers.into_iter().filter(|_| self.workload.has_login());
        self.briefing.users.sessions = logins.map(|buyer| (buyer, Vec::new())).collect();
        if let Some(mix) = self.workload.terms.mix() {
            self.watch = Watch::new(&self.stores, mix).await?;
        }
        Ok(first)
    }

    /// Gives the users of the last reset new sessions.
    pub(crate) async fn log_in(&mut self) -> Result<()> {
        let users = &self.briefing.users;
        let mask = &*self.stores.mask;
        if users.sessions.is_empty() {
            return Ok(());
        }
        let instances =
            (0..=u8::MAX).take(if self.has_local_sessions { self.briefing.urls.len() } else { 1 });
        let logins =
            users.sessions.keys().cartesian_product(instances).map(async |(buyer, instance)| {
                anyhow::Ok((*buyer, self.sender.log_in(users, *buyer, instance, mask).await?))
            });
        // After a failure, those in flight still end, so that their secrets are known.
        let has_failed = Cell::new(false);
        let running =
            stream::iter(logins.take_while(|_| !has_failed.get())).buffered(LOGINS_AT_ONCE);
        let ended: Vec<_> = self
            .wire
            .unrecorded(
                running
                    .inspect(|login| has_failed.set(has_failed.get() || login.is_err()))
                    .collect(),
            )
            .await;
        scrub_logs(&self.logs, mask)?;
        self.briefing.users.sessions =
            ended.into_iter().process_results(|all| all.into_group_map())?.into_iter().collect();
        Ok(())
    }

    /// Creates `items` new items with this `stock`, and returns the terms of their trial.
    pub(crate) async fn offer(&self, items: u32, stock: u32) -> Result<HttpRecord> {
        let first_item = NEXT_ITEM.fetch_add(items.into(), Ordering::Relaxed);
        let numbers = (first_item..first_item + u64::from(items)).collect_vec();
        let value = |item: &u64, name: &str| {
            match name {
                "stock" => stock.to_string(),
                UUID => uuid::Uuid::new_v4().to_string(),
                _ => item.to_string(),
            }
            .into()
        };
        self.stores.run(self.workload.statements_of("each-item"), &numbers, value).await?;
        self.wire.focus(first_item);
        let mut log = self.workload.terms.log();
        if let Log::Sale(sale) = &mut log {
            sale.stock = stock;
        }
        Ok(HttpRecord::new(first_item, log))
    }

    /// Expires the cache entry of `item`, if it has one.
    pub(crate) async fn expire(&self, item: u64) -> Result<()> {
        let statements = self.workload.statements_of("expire");
        self.stores.run(statements, &[item], |item, _| item.to_string().into()).await
    }

    /// The buyer whose `user` has this value, if requests name one.
    pub(super) fn buyer_named(&self, user: &str) -> Option<u32> {
        let buyer =
            if self.buyers.is_empty() { user.parse().ok() } else { self.buyers.get(user).copied() };
        buyer.filter(|_| self.workload.names_user())
    }

    /// The request that [`Self::ask`] sends, without secrets.
    pub(crate) fn show(&self, record: &HttpRecord, wanted: &HttpRequest) -> String {
        self.shown(self.request(record, wanted, &Prepared::default()).as_ref())
    }

    fn shown(&self, request: Result<&Request, &Failure>) -> String {
        request.map_or_else(Failure::to_string, |request| self.sender.show_request(request))
    }

    fn request(
        &self,
        record: &HttpRecord,
        wanted: &HttpRequest,
        prepared: &Prepared,
    ) -> Result<Request, Failure> {
        let item = record.first_item + u64::from(wanted.item);
        self.sender.request(item, &self.briefing.users, wanted, prepared)
    }

    /// Sends the `wanted` request for an item of `record`.
    pub(crate) async fn ask(&self, record: &HttpRecord, wanted: HttpRequest) -> Asked {
        self.ask_after(record, wanted, &self.prepare(record, &wanted).await, |_| ()).await
    }

    /// Sends the steps that precede the `wanted` request.
    pub(crate) async fn prepare(&self, record: &HttpRecord, wanted: &HttpRequest) -> Prepared {
        let item = record.first_item + u64::from(wanted.item);
        let prepared = Box::pin(self.sender.prepare(item, &self.briefing.users, wanted)).await;
        self.sender.keep_secret(&prepared, &self.stores.mask);
        prepared
    }

    /// Like [`Self::ask`], without the steps. First passes the request to `announce`.
    pub(crate) async fn ask_after(
        &self,
        record: &HttpRecord,
        wanted: HttpRequest,
        prepared: &Prepared,
        announce: impl FnOnce(&str),
    ) -> Asked {
        let Some((call, answer)) = prepared.stop.clone() else {
            return self.send(wanted, self.request(record, &wanted, prepared), announce).await;
        };
        announce(&call);
        let Moment(now) = Moment::now();
        let request = HttpRequest {
            sent: now,
            ended: now,
            outcome: answer.outcome,
            ended_in_steps: true,
            ..wanted
        };
        Asked { request, call, reply: self.sender.show(&answer), answer }
    }

    /// Writes the next of the `updates` of `item`, as the `wanted` user. `None` without such a request.
    pub(crate) async fn update(
        &self,
        item: u64,
        wanted: &HttpRequest,
        updates: &mut Updates,
    ) -> Option<Asked> {
        let request = self.sender.update(
            item,
            &self.briefing.users,
            wanted,
            updates.begin(Moment::now().0),
        )?;
        let mut asked = self.send(*wanted, request, |_| ()).await;
        let is_acknowledged = self.sender.acknowledges(&asked.answer);
        asked.request.outcome = if is_acknowledged { Outcome::Granted } else { Outcome::Unknown };
        updates.all.last_mut()?.acknowledged = is_acknowledged.then_some(asked.request.ended);
        Some(asked)
    }

    async fn send(
        &self,
        wanted: HttpRequest,
        request: Result<Request, Failure>,
        announce: impl FnOnce(&str),
    ) -> Asked {
        let call = self.shown(request.as_ref());
        let admission = self.sender.admit().await;
        announce(&call);
        let sent = Moment::now().0;
        let answer @ Answer { outcome, version, .. } =
            self.sender.send(admission, &wanted, request).await;
        let request = HttpRequest { sent, ended: Moment::now().0, outcome, version, ..wanted };
        Asked { request, call, reply: self.sender.show(&answer), answer }
    }

    /// Sends later requests from this loopback address.
    pub(crate) fn connect_from(&self, source: Option<Ipv4Addr>) {
        self.sender.connect_from(source);
    }
}
