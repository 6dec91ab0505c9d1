//! One workload as the controller sees it: it creates items and users, sends single requests, and reads
//! what was stored.

use std::collections::{BTreeMap, HashMap};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use itertools::Itertools as _;
use results::history::event::Outcome;
use results::internal::http::{Balance, Books, HttpRequest, Rows};
use results::text::message::text;
use strategies::clock::Moment;
use strategies::internal::application::{Failure, Request};
use tokio::time::sleep;
use workloads::internal::{Answer, Briefing, HttpWorkload, Sender, Terms, USER};

use crate::application::stores::{Stores, Table};
use crate::application::wire::Wire;

/// No item is used twice, so that neither a late request nor a cache of the application meets a new
/// stock. The start is random for the same reason, and leaves room below 2^31.
static NEXT_ITEM: LazyLock<AtomicU64> =
    LazyLock::new(|| rand::random_range(100_000..900_000_000).into());

/// The pause between two readings of the rows.
const POLL: Duration = Duration::from_millis(100);

/// Rows that keep changing are waited for ten times `settle`, and at least for this long.
const SETTLING_MIN: Duration = Duration::from_mins(1);

/// How much longer than `timeout` the controller waits, for a cold instance or a held request.
const LENIENCE: Duration = Duration::from_secs(30);

pub(crate) struct Storefront<'a> {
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

impl<'a> Storefront<'a> {
    pub(crate) fn new(
        workload: &'a HttpWorkload,
        stores: Stores,
        briefing: Briefing,
        wire: Wire,
    ) -> Result<Self> {
        let sender =
            workload.sender(&briefing, workload.timeout() + LENIENCE).map_err(|it| anyhow!(it))?;
        let numbers = (1..).take(briefing.users.rows.len());
        let buyers = numbers.map(|it| (briefing.users.value(it, USER).into_owned(), it)).collect();
        Ok(Self { workload, stores, briefing, wire, sender, buyers })
    }

    /// Runs `reset`, creates `count` users, and returns the index of the first. Those of a rate
    /// limiter are new, as items are.
    pub(crate) async fn reset(&self, count: u64) -> Result<u64> {
        let (of, all) = (|option| self.workload.statements_of(option), &self.briefing.users);
        self.stores.run(of("reset"), &[()], |(), _| "".into()).await?;
        let are_new = matches!(self.workload.terms, Terms::Limit { .. });
        let first = if are_new { NEXT_ITEM.fetch_add(count, Ordering::Relaxed) } else { 0 };
        let wanted =
            (first..first + count).take(if of("each-user").count() > 0 { usize::MAX } else { 0 });
        let buyers = wanted.map(|index| all.buyer(index)).unique().collect_vec();
        self.stores.run(of("each-user"), &buyers, |buyer, name| all.value(*buyer, name)).await?;
        Ok(first)
    }

    /// Creates `items` new items with this `stock`, and returns the terms of their trial.
    pub(crate) async fn offer(&self, items: u32, stock: u32) -> Result<Books> {
        let first_item = NEXT_ITEM.fetch_add(items.into(), Ordering::Relaxed);
        let numbers = (first_item..first_item + u64::from(items)).collect_vec();
        let value = |item: &u64, name: &str| {
            if name == "stock" { stock.to_string() } else { item.to_string() }.into()
        };
        self.stores.run(self.workload.statements_of("each-item"), &numbers, value).await?;
        if self.workload.names_item() {
            self.wire.focus(first_item);
        }
        Ok(Books { first_item, stock, ..self.workload.terms.books() })
    }

    /// Expires the cache entry of the item of `books`, if it has one.
    pub(crate) async fn expire(&self, books: &Books) -> Result<()> {
        let statements = self.workload.statements_of("expire");
        self.stores.run(statements, &[books.first_item], |item, _| item.to_string().into()).await
    }

    /// The instances of the rebuilds in the current recording, once no further command arrives. A
    /// rebuild that is `expected` is waited for.
    pub(crate) async fn rebuilds(&self, expected: bool) -> Vec<usize> {
        let (deadline, mut seen) = (Moment::now() + self.workload.terms.settle(), usize::MAX);
        loop {
            let sent = self.wire.sent();
            let rebuilds =
                sent.iter().filter(|it| it.shape.is_write()).map(|it| it.instance).collect_vec();
            let is_quiet = std::mem::replace(&mut seen, sent.len()) == sent.len();
            if is_quiet && !(expected && rebuilds.is_empty()) || Moment::now() > deadline {
                return rebuilds;
            }
            sleep(2 * POLL).await;
        }
    }

    /// The request that [`Self::ask`] sends, without secrets.
    pub(crate) fn show(&self, books: &Books, wanted: &HttpRequest) -> String {
        let request = self.request(books, wanted);
        request.map_or_else(|it| it.to_string(), |it| self.sender.show_request(&it))
    }

    fn request(&self, books: &Books, wanted: &HttpRequest) -> Result<Request, Failure> {
        let item = books.first_item + u64::from(wanted.item);
        self.sender.request(item, |name| self.briefing.users.value(wanted.buyer, name))
    }

    /// Sends the `wanted` request for an item of `books`.
    pub(crate) async fn ask(&self, books: &Books, wanted: HttpRequest) -> Asked {
        let admission = self.sender.admit().await;
        let sent = Moment::now().0;
        let answer =
            self.sender.send(admission, wanted.instance, self.request(books, &wanted)).await;
        let request =
            HttpRequest { sent, ended: Moment::now().0, outcome: answer.outcome, ..wanted };
        Asked { request, reply: self.sender.show(&answer), answer }
    }

    /// What `orders` and `remaining` return. The orders come first: a deduction in between only
    /// makes the stock smaller, which is no violation.
    pub(crate) async fn tables(&self, items: &[u64]) -> Result<[Table; 2]> {
        let queries =
            ["orders", "remaining"].into_iter().flat_map(|it| self.workload.statements_of(it));
        self.stores.read(queries, items).await
    }

    /// The rows of the `items` of `books`, which are sorted.
    pub(crate) async fn rows(&self, books: &Books, items: &[u32]) -> Result<BTreeMap<u32, Rows>> {
        let numbers = items.iter().map(|it| books.first_item + u64::from(*it)).collect_vec();
        let [orders, remaining] = self.tables(&numbers).await?;
        let own = |row: &[String], option| {
            let [item, value] = row else {
                return Some(Err(anyhow!(text!("app-two-columns", option, count = row.len()))));
            };
            Some(Ok((
                items[numbers.binary_search(&item.trim().parse().ok()?).ok()?],
                value.clone(),
            )))
        };
        let mut all = BTreeMap::<u32, Rows>::new();
        for row in orders.iter().filter_map(|it| own(it, "orders")) {
            let (item, user) = row?;
            let listed = self.buyers.get(&user).copied();
            let numbered = || user.parse().ok().filter(|_| self.buyers.is_empty());
            all.entry(item).or_default().orders.push(listed.or_else(numbered).unwrap_or(0));
        }
        for row in remaining.iter().filter_map(|it| own(it, "remaining")) {
            let (item, units) = row?;
            let whole = units.split_once('.').map_or(&*units, |it| it.0).trim().parse::<i64>();
            let value = self.stores.mask.apply(&units).escape_debug().to_string();
            let units = whole.ok().with_context(|| text!("app-stock-not-a-number", value))?;
            let sum = all.entry(item).or_default().remaining.get_or_insert(0);
            *sum = sum.saturating_add(units);
        }
        for rows in all.values_mut() {
            rows.orders.sort_unstable();
        }
        Ok(all)
    }

    /// Reads the rows into `books` until they account for `requests`, which are sorted by item and
    /// time, or until they have not changed for `settle`.
    pub(crate) async fn settle(&self, books: &mut Books, requests: &[HttpRequest]) -> Result<()> {
        if !books.is_sale() {
            return Ok(());
        }
        let items = requests.iter().map(|it| it.item).dedup().collect_vec();
        let (settle, began) = (self.workload.terms.settle(), Moment::now());
        let mut changed = began;
        loop {
            let asked = Moment::now();
            let rows = Some(self.rows(books, &items).await?);
            if rows != books.rows {
                (books.rows, changed) = (rows, Moment::now());
            } else if !books.balances(requests).iter().any(Balance::is_incomplete) {
                return Ok(());
            } else if asked.since(changed) >= settle {
                books.unchanged_ms = Some(settle.as_millis().try_into()?);
                return Ok(());
            }
            if changed.since(began) > settle.saturating_mul(10).max(SETTLING_MIN) {
                return Ok(());
            }
            sleep(POLL).await;
        }
    }
}
