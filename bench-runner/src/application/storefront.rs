//! One sale as the controller sees it: it creates items, can buy them, and reads what was stored.

use std::collections::{BTreeMap, HashMap};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use itertools::Itertools as _;
use results::history::event::Outcome;
use results::internal::sale::{Balance, Books, Purchase, Rows};
use results::text::message::text;
use strategies::clock::Moment;
use strategies::internal::application::{Failure, Request};
use tokio::time::sleep;
use workloads::internal::{Answer, Briefing, HttpSale, Shop, USER};

use crate::application::stores::{Stores, Table};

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
    pub(crate) sale: &'a HttpSale,
    pub(crate) stores: Stores,
    pub(crate) briefing: Briefing,
    shop: Shop,
    /// The buyer of each `user` in a file.
    buyers: HashMap<String, u32>,
}

/// A request of the controller.
pub(crate) struct Bought {
    pub(crate) purchase: Purchase,
    pub(crate) answer: Answer,
    /// The reply, without secrets.
    pub(crate) reply: String,
}

impl Bought {
    pub(crate) fn is_sold(&self) -> bool {
        self.purchase.outcome == Outcome::Granted
    }
}

impl<'a> Storefront<'a> {
    pub(crate) fn new(sale: &'a HttpSale, stores: Stores, briefing: Briefing) -> Result<Self> {
        let shop = sale.shop(&briefing, sale.timeout() + LENIENCE).map_err(|it| anyhow!(it))?;
        let numbers = (1..).take(briefing.users.rows.len());
        let buyers = numbers.map(|it| (briefing.users.value(it, USER).into_owned(), it)).collect();
        Ok(Self { sale, stores, briefing, shop, buyers })
    }

    /// Runs `reset`, and creates the first `users` users.
    pub(crate) async fn reset(&self, users: u64) -> Result<()> {
        let (statements, all) = (&self.sale.statements, &self.briefing.users);
        self.stores.run(&statements.reset, &[()], |(), _| "".into()).await?;
        let wanted = (0..users).take_while(|_| !statements.each_user.is_empty());
        let buyers = wanted.map(|index| all.buyer(index)).unique().collect_vec();
        self.stores.run(&statements.each_user, &buyers, |buyer, name| all.value(*buyer, name)).await
    }

    /// Creates `items` new items with this `stock`, and returns the terms of their sale.
    pub(crate) async fn offer(&self, items: u32, stock: u32) -> Result<Books> {
        let first_item = NEXT_ITEM.fetch_add(items.into(), Ordering::Relaxed);
        let numbers = (first_item..first_item + u64::from(items)).collect_vec();
        let value = |item: &u64, name: &str| {
            if name == "stock" { stock.to_string() } else { item.to_string() }.into()
        };
        self.stores.run(&self.sale.statements.each_item, &numbers, value).await?;
        Ok(Books { first_item, stock, per_user: self.sale.per_user(), ..Books::default() })
    }

    /// The request that [`Self::buy`] sends, without secrets.
    pub(crate) fn show(&self, books: &Books, wanted: &Purchase) -> String {
        let request = self.request(books, wanted);
        request.map_or_else(|it| it.to_string(), |it| self.shop.show_request(&it))
    }

    fn request(&self, books: &Books, wanted: &Purchase) -> Result<Request, Failure> {
        let item = books.first_item + u64::from(wanted.item);
        self.shop.request(item, |name| self.briefing.users.value(wanted.buyer, name))
    }

    /// Sends the `wanted` request for an item of `books`.
    pub(crate) async fn buy(&self, books: &Books, wanted: Purchase) -> Bought {
        let sent = Moment::now().0;
        let answer = self.shop.send(wanted.instance, self.request(books, &wanted)).await;
        let purchase = Purchase { sent, ended: Moment::now().0, outcome: answer.outcome, ..wanted };
        Bought { purchase, reply: self.shop.show(&answer), answer }
    }

    /// What `orders` and `remaining` return. The orders come first: a deduction in between only
    /// makes the stock smaller, which is no violation.
    pub(crate) async fn tables(&self, items: &[u64]) -> Result<[Table; 2]> {
        let statements = &self.sale.statements;
        self.stores.read([&statements.orders, &statements.remaining], items).await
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

    /// Reads the rows into `books` until they account for `purchases`, which are sorted by item and
    /// time, or until they have not changed for `settle`.
    pub(crate) async fn settle(&self, books: &mut Books, purchases: &[Purchase]) -> Result<()> {
        let items = purchases.iter().map(|it| it.item).dedup().collect_vec();
        let (settle, began) = (self.sale.settle(), Moment::now());
        let mut changed = began;
        loop {
            let asked = Moment::now();
            let rows = Some(self.rows(books, &items).await?);
            if rows != books.rows {
                (books.rows, changed) = (rows, Moment::now());
            } else if !books.balances(purchases).iter().any(Balance::is_incomplete) {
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
