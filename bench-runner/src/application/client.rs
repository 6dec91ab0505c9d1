//! One workload as the controller sees it: it creates items and users, and sends single requests.

use std::collections::HashMap;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, anyhow};
use itertools::Itertools as _;
use results::history::event::Outcome;
use results::internal::http::{HttpRecord, HttpRequest, Log};
use strategies::clock::Moment;
use strategies::internal::application::{Failure, Request};
use workloads::internal::{Answer, Briefing, HttpWorkload, Sender, USER};

use crate::application::stores::Stores;
use crate::application::wire::Wire;

/// No item is used twice, so that neither a late request nor a cache of the application meets a new
/// stock. The start is random for the same reason, and leaves room below 2^31.
static NEXT_ITEM: LazyLock<AtomicU64> =
    LazyLock::new(|| rand::random_range(100_000..900_000_000).into());

/// How much longer than `timeout` the controller waits, for a cold instance or a held request.
const LENIENCE: Duration = Duration::from_secs(70);

pub(crate) struct AppClient<'a> {
    pub(crate) workload: &'a HttpWorkload,
    pub(crate) stores: Stores,
    pub(crate) briefing: Briefing,
    pub(crate) wire: Wire,
    sender: Sender,
    /// The buyer of each `user` in a file.
    buyers: HashMap<String, u32>,
}

/// A request of the controller.
pub(crate) struct Asked {
    pub(crate) request: HttpRequest,
    pub(crate) answer: Answer,
    /// The reply, without secrets.
    pub(crate) reply: String,
}

impl Asked {
    pub(crate) fn succeeded(&self) -> bool {
        self.request.outcome == Outcome::Granted
    }
}

impl<'a> AppClient<'a> {
    pub(crate) fn new(
        workload: &'a HttpWorkload,
        stores: Stores,
        briefing: Briefing,
        wire: Wire,
    ) -> Result<Self> {
        let sender = workload
            .sender(&briefing, workload.timeout() + LENIENCE)
            .map_err(|error| anyhow!(error))?;
        let numbers = (1..).take(briefing.users.rows.len());
        let buyers =
            numbers.map(|buyer| (briefing.users.value(buyer, USER).into_owned(), buyer)).collect();
        Ok(Self { workload, stores, briefing, wire, sender, buyers })
    }

    /// Runs `reset`, creates `count` users, and returns the index of the first. If they `are_new`, no
    /// earlier call has had them.
    pub(crate) async fn reset(&self, count: u64, are_new: bool) -> Result<u64> {
        let (of, all) = (|option| self.workload.statements_of(option), &self.briefing.users);
        self.stores.run(of("reset"), &[()], |(), _| "".into()).await?;
        let first = if are_new { NEXT_ITEM.fetch_add(count, Ordering::Relaxed) } else { 0 };
        let wanted =
            (first..first + count).take(if of("each-user").count() > 0 { usize::MAX } else { 0 });
        let buyers = wanted.map(|index| all.buyer(index)).unique().collect_vec();
        self.stores.run(of("each-user"), &buyers, |buyer, name| all.value(*buyer, name)).await?;
        Ok(first)
    }

    /// Creates `items` new items with this `stock`, and returns the terms of their trial.
    pub(crate) async fn offer(&self, items: u32, stock: u32) -> Result<HttpRecord> {
        let first_item = NEXT_ITEM.fetch_add(items.into(), Ordering::Relaxed);
        let numbers = (first_item..first_item + u64::from(items)).collect_vec();
        let value = |item: &u64, name: &str| {
            if name == "stock" { stock.to_string() } else { item.to_string() }.into()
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
        let request = self.request(record, wanted);
        request.map_or_else(|error| error.to_string(), |request| self.sender.show_request(&request))
    }

    fn request(&self, record: &HttpRecord, wanted: &HttpRequest) -> Result<Request, Failure> {
        let item = record.first_item + u64::from(wanted.item);
        self.sender.request(item, |name| self.briefing.users.value(wanted.buyer, name))
    }

    /// Sends the `wanted` request for an item of `record`.
    pub(crate) async fn ask(&self, record: &HttpRecord, wanted: HttpRequest) -> Asked {
        let admission = self.sender.admit().await;
        let sent = Moment::now().0;
        let answer =
            self.sender.send(admission, wanted.instance, self.request(record, &wanted)).await;
        let request =
            HttpRequest { sent, ended: Moment::now().0, outcome: answer.outcome, ..wanted };
        Asked { request, reply: self.sender.show(&answer), answer }
    }
}
