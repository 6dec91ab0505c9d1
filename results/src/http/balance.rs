//! Compares the replies for one item with its rows. A request without a matching reply may or may
//! not have an order, and never excuses an oversell.

use std::collections::BTreeMap;

use itertools::Itertools as _;

use crate::history::event::{Nanos, Outcome};
use crate::history::verdict::ViolationKind;
use crate::http::books::{Books, Rows};
use crate::http::request::HttpRequest;
use crate::text::message::text;

/// A violation in a sale.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Anomaly {
    /// The orders of an item, or its successful buyers, exceed its stock.
    Oversell,
    /// A buyer has more orders than are allowed.
    DuplicateOrder,
    /// A successful buyer has no order.
    LostOrder,
    /// There are more orders than units were deducted.
    LostUpdate,
}

impl Anomaly {
    /// Every anomaly.
    pub const ALL: [Self; 4] =
        [Self::Oversell, Self::DuplicateOrder, Self::LostOrder, Self::LostUpdate];

    /// The name of its kind of violation.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Oversell => ViolationKind::Oversell.name(),
            Self::DuplicateOrder => "duplicate-order",
            Self::LostOrder => "lost-order",
            Self::LostUpdate => ViolationKind::LostUpdate.name(),
        }
    }

    /// Whether it is something missing, which a later write could still supply. An excess is final.
    const fn is_absence(self) -> bool {
        matches!(self, Self::LostOrder | Self::LostUpdate)
    }
}

/// The counts of one item.
#[derive(Debug, Clone, Default)]
pub struct Balance {
    item: u64,
    stock: u64,
    per_user: Option<u64>,
    /// The stock that is left.
    pub remaining: Option<i64>,
    /// The stored orders.
    pub orders: u64,
    /// The buyers who got a `sold` reply.
    pub(crate) successful: u64,
    /// Orders beyond the limit of their buyer.
    duplicates: u64,
    /// A buyer who has such orders, and the number of all of theirs.
    duplicated: (u32, u64),
    lost: u64,
    /// A successful buyer without an order.
    lost_buyer: u32,
    /// Orders that only a request of unknown outcome accounts for.
    unconfirmed: u64,
    pub(crate) rejected_orders: u64,
    /// Whether a buyer without an order was refused.
    refused: bool,
    /// Whether requests on different instances overlapped.
    contended: bool,
    /// The buyers with an order who exceeded their limit in such requests.
    raced_buyers: u64,
    /// When the last `sold` reply arrived, or else the first request was sent.
    pub(crate) at: Nanos,
}

impl Books {
    /// Whether its rows are final enough to prove `anomaly`.
    pub const fn proves(&self, anomaly: Anomaly) -> bool {
        !anomaly.is_absence() || self.unchanged_ms.is_some()
    }

    /// The balance of each item of `requests`, which are sorted by item and time.
    pub fn balances(&self, requests: &[HttpRequest]) -> Vec<Balance> {
        let by_item = requests.chunk_by(|one, next| one.item == next.item);
        by_item.filter(|_| self.is_sale()).map(|requests| Balance::new(self, requests)).collect()
    }
}

impl Balance {
    fn new(books: &Books, requests: &[HttpRequest]) -> Self {
        let (index, none) = (requests[0].item, Rows::default());
        let rows = books.rows.as_ref().map(|all| all.get(&index).unwrap_or(&none));
        let sold = requests.iter().filter(|it| it.outcome == Outcome::Granted);
        let mut balance = Self {
            item: books.first_item.saturating_add(index.into()),
            stock: books.stock.into(),
            per_user: books.per_user.map(u64::from),
            remaining: rows.and_then(|it| it.remaining),
            orders: rows.map_or(0, |it| it.orders.len() as u64),
            contended: overlap(requests.iter()),
            at: sold.map(|it| it.ended).max().unwrap_or(requests[0].sent),
            ..Self::default()
        };
        let orders = rows.map(|it| it.orders.iter().counts());
        let by_buyer: BTreeMap<_, _> =
            requests.iter().into_group_map_by(|it| it.buyer).into_iter().collect();
        for (buyer, own) in by_buyer {
            let stored = orders.as_ref().map(|all| all.get(&buyer).map_or(0, |it| *it as u64));
            balance.add_buyer(buyer, &own, stored);
        }
        balance
    }

    fn add_buyer(&mut self, buyer: u32, requests: &[&HttpRequest], orders: Option<u64>) {
        let count = |outcome| requests.iter().filter(|it| it.outcome == outcome).count() as u64;
        let sold = count(Outcome::Granted);
        let unknown = requests.iter().filter(|it| !it.was_answered()).count() as u64;
        self.successful += u64::from(sold > 0);
        let Some(orders) = orders else { return };
        if sold > 0 && orders == 0 {
            (self.lost, self.lost_buyer) = (self.lost + 1, buyer);
        }
        self.unconfirmed += orders.saturating_sub(sold).min(unknown);
        self.rejected_orders += if sold + unknown == 0 { orders } else { 0 };
        self.refused |= orders == 0 && count(Outcome::Refused) > 0;
        let Some(limit) = self.per_user else { return };
        if orders > limit {
            self.duplicates += orders - limit;
            self.duplicated = (buyer, orders);
        }
        let raced = requests.len() as u64 > limit && overlap(requests.iter().copied());
        self.raced_buyers += u64::from(raced && orders > 0);
    }

    fn deducted(&self) -> Option<i64> {
        Some(self.stock.cast_signed().saturating_sub(self.remaining?))
    }

    /// The orders for which no unit was deducted, including those that an unknown outcome excuses.
    pub fn undeducted(&self) -> u64 {
        let missing = self.deducted().map(|it| self.orders.cast_signed().saturating_sub(it));
        missing.map_or(0, |it| it.max(0).unsigned_abs()).min(self.orders)
    }

    pub(crate) fn unordered(&self) -> u64 {
        let surplus = self.deducted().map(|it| it.saturating_sub(self.orders.cast_signed()));
        surplus.map_or(0, |it| it.max(0).unsigned_abs())
    }

    pub(crate) const fn undersold(&self) -> u64 {
        if self.refused { self.stock.saturating_sub(self.orders) } else { 0 }
    }

    /// Whether an order or a deduction has yet to be stored.
    pub fn is_incomplete(&self) -> bool {
        self.lost + self.undeducted() > 0
    }

    /// How often `anomaly` occurred.
    pub fn count(&self, anomaly: Anomaly) -> u64 {
        match anomaly {
            Anomaly::Oversell => self.orders.max(self.successful).saturating_sub(self.stock),
            Anomaly::DuplicateOrder => self.duplicates,
            Anomaly::LostOrder => self.lost,
            // A request that failed may have stored its order without the deduction.
            Anomaly::LostUpdate => self.undeducted().saturating_sub(self.unconfirmed),
        }
    }

    /// How often `anomaly` could have occurred.
    pub fn opportunities(&self, anomaly: Anomaly) -> u64 {
        let sold_out = self.orders.max(self.successful) >= self.stock;
        match anomaly {
            Anomaly::Oversell => u64::from(self.contended && sold_out),
            Anomaly::DuplicateOrder => self.raced_buyers,
            Anomaly::LostOrder => self.successful,
            Anomaly::LostUpdate if self.contended && self.remaining.is_some() => self.orders,
            Anomaly::LostUpdate => 0,
        }
    }

    /// Whether `request` may have contributed to an `anomaly` of this item.
    pub(crate) fn involves(&self, anomaly: Anomaly, books: &Books, request: &HttpRequest) -> bool {
        let buyer = match anomaly {
            Anomaly::DuplicateOrder => self.duplicated.0,
            Anomaly::LostOrder => self.lost_buyer,
            Anomaly::Oversell | Anomaly::LostUpdate => request.buyer,
        };
        self.item.checked_sub(books.first_item) == Some(request.item.into())
            && request.buyer == buyer
            && (request.outcome == Outcome::Granted || !request.was_answered())
    }

    /// Describes an `anomaly` that occurred. `books` say how long lockbench waited for what is
    /// missing.
    pub fn describe(&self, anomaly: Anomaly, books: &Books) -> String {
        let Self { item: count_item, stock: count_stock, orders: count, .. } = *self;
        let what = match anomaly {
            Anomaly::Oversell if count > count_stock => {
                text!("sale-oversold", count_item, count, count_stock)
            }
            Anomaly::Oversell => {
                text!("sale-overpromised", count_item, count = self.successful, count_stock)
            }
            Anomaly::DuplicateOrder => {
                let (count_buyer, count) = self.duplicated;
                let count_limit = self.per_user.unwrap_or_default();
                text!("sale-duplicate-order", count_buyer, count, count_item, count_limit)
            }
            Anomaly::LostOrder => {
                text!("sale-lost-order", count_buyer = self.lost_buyer, count_item)
            }
            Anomaly::LostUpdate => {
                let count_remaining = self.remaining.unwrap_or_default();
                text!("sale-lost-update", count_item, count, count_stock, count_remaining)
            }
        };
        match books.unchanged_ms.filter(|_| anomaly.is_absence()) {
            Some(count) => text!("sale-assuming-settled", what, count),
            None => what,
        }
    }
}

/// Whether two of `requests`, which are sorted by time, overlapped on different instances.
fn overlap<'a>(mut requests: impl Iterator<Item = &'a HttpRequest>) -> bool {
    let mut busy_until = BTreeMap::new();
    requests.any(|request| {
        let until = busy_until.entry(request.instance).or_insert(0);
        *until = request.ended.max(*until);
        busy_until.iter().any(|(other, until)| *other != request.instance && *until > request.sent)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use Outcome::{Cancelled, Granted, Refused, Unknown};

    /// An item with a stock of 2. The requests all overlap, and alternate between two instances.
    fn balance(replies: &[(u32, Outcome)], remaining: i64, orders: &[u32]) -> Balance {
        let request = |(sent, &(buyer, outcome)): (u8, &(u32, Outcome))| HttpRequest {
            ended: 100,
            outcome,
            ..HttpRequest::new(0, buyer, sent % 2, sent.into())
        };
        let rows = Rows { remaining: Some(remaining), orders: orders.to_vec() };
        let rows = Some([(0, rows)].into());
        let books = Books { stock: 2, per_user: Some(1), rows, ..Books::default() };
        books.balances(&(0..).zip(replies).map(request).collect_vec()).remove(0)
    }

    fn counts(balance: &Balance) -> [u64; 4] {
        Anomaly::ALL.map(|it| balance.count(it))
    }

    #[test]
    fn a_correct_sale_has_opportunities_and_no_anomaly() {
        let sale = balance(&[(1, Granted), (1, Refused), (2, Granted), (3, Refused)], 0, &[1, 2]);
        assert_eq!(counts(&sale), [0; 4]);
        assert_eq!(Anomaly::ALL.map(|it| sale.opportunities(it)), [1, 1, 2, 2]);
    }

    #[test]
    fn an_unknown_outcome_excuses_no_excess() {
        let unknown = [(1, Unknown), (1, Cancelled), (2, Unknown)];
        assert_eq!(counts(&balance(&unknown, -1, &[1, 1, 2])), [1, 1, 0, 0]);
        assert_eq!(counts(&balance(&unknown, 2, &[])), [0; 4], "nor does it need an order");
    }

    #[test]
    fn successful_buyers_need_stock_and_an_order() {
        let sale = balance(&[(1, Granted), (2, Granted), (3, Granted)], 0, &[1, 2]);
        assert_eq!(counts(&sale), [1, 0, 1, 0]);
        assert!(sale.is_incomplete());
    }

    #[test]
    fn a_repeated_reply_for_one_order_is_no_anomaly() {
        let sale = balance(&[(1, Granted), (1, Granted), (2, Granted)], 0, &[1, 2]);
        assert_eq!(counts(&sale), [0; 4]);
    }

    #[test]
    fn only_an_unknown_outcome_with_an_order_excuses_a_missing_deduction() {
        let lost = |replies| balance(replies, 1, &[1, 2]).count(Anomaly::LostUpdate);
        assert_eq!(lost(&[(1, Granted), (2, Unknown)]), 0);
        assert_eq!(lost(&[(1, Granted), (2, Granted), (3, Unknown)]), 1);
    }

    #[test]
    fn reservations_and_orders_of_rejected_buyers_are_only_counted() {
        let sale = balance(&[(1, Refused), (2, Refused)], 0, &[1]);
        assert_eq!(counts(&sale), [0; 4]);
        assert_eq!((sale.unordered(), sale.rejected_orders, sale.undersold()), (1, 1, 1));
    }

    #[test]
    fn requests_contend_only_at_the_same_time_on_different_instances() {
        let at =
            |instance, sent, ended| HttpRequest { ended, ..HttpRequest::new(0, 1, instance, sent) };
        assert!(overlap([at(0, 0, 9), at(0, 1, 2), at(1, 5, 6)].iter()));
        assert!(!overlap([at(0, 0, 5), at(0, 1, 4), at(1, 5, 6)].iter()));
    }
}
