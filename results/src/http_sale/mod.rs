//! The sale of an application, as its replies and its stored rows show it.
//!
//! Nothing is known about its locks, so there are no holds. See
//! `docs/decisions/0023-applications.md`.

pub(crate) mod balance;
pub(crate) mod books;
pub(crate) mod purchase;

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::history::event::Outcome;
use crate::http_sale::balance::Balance;
use crate::http_sale::books::Books;
use crate::http_sale::purchase::Purchase;
use crate::paging::array::Paged;

/// The requests of a trial, and the balance of each item that they asked for.
#[derive(Debug)]
pub(crate) struct HttpSale {
    pub(crate) books: Books,
    /// Sorted by item.
    pub(crate) purchases: Paged<Purchase>,
    pub(crate) balances: Vec<Balance>,
}

/// What a sale shows besides violations.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Discrepancies {
    /// Units that were deducted without an order.
    pub(crate) unordered: u64,
    /// Orders of buyers who were only rejected.
    pub(crate) rejected_orders: u64,
}

impl HttpSale {
    pub(crate) fn new(books: Books, purchases: Paged<Purchase>) -> Self {
        let purchases = purchases.sorted_by_key(|it| (it.item, it.sent));
        Self { balances: books.balances(&purchases), books, purchases }
    }

    /// The number of instances that sold something.
    pub(crate) fn sellers(&self) -> usize {
        let sold = self.purchases.iter().filter(|it| it.outcome == Outcome::Granted);
        sold.map(|it| it.instance).unique().count()
    }

    pub(crate) fn total(&self, count: impl Fn(&Balance) -> u64) -> u64 {
        self.balances.iter().map(count).sum()
    }
}
