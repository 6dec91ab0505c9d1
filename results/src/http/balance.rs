//! Compares the replies for one item with its rows. A request without a matching reply may or may
//! not have an order, and never excuses an oversell.

use std::collections::BTreeMap;

use itertools::Itertools as _;

use crate::history::event::{Nanos, Outcome};
use crate::history::verdict::ViolationKind;
use crate::http::record::{HttpRecord, Rows, SaleLog};
use crate::http::request::HttpRequest;
use crate::text::message::text;

/// Stands for all buyers of an item whose orders have no user.
const NOBODY: u32 = 0;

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
    /// The buyers who got a `sold` reply, or those replies if the orders have no user.
    pub(crate) successful: u64,
    /// Orders beyond the limit of their buyer.
    duplicates: u64,
    /// A buyer who has such orders, and the number of all of theirs.
    duplicated: (u32, u64),
    lost: u64,
    /// A successful buyer without an order.
    lost_buyer: u32,
    /// The `sold` replies that buyers with an order got beyond their orders, which may be idempotent.
    repeated: u64,
    /// Those of them that exceed the limit.
    repeated_over_limit: u64,
    /// A buyer who got such replies.
    repeater: u32,
    /// The requests of unknown outcome that have no order.
    unanswered: u64,
    /// The orders that neither a `sold` reply nor an unknown outcome accounts for.
    unpromised: u64,
    /// For how long the rows had not changed, if lockbench waited for what is missing.
    unchanged_ms: Option<u64>,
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

impl HttpRecord {
    /// The balance of each item of `requests`, which are sorted by item and time.
    pub fn balances(&self, requests: &[HttpRequest]) -> Vec<Balance> {
        let by_item = requests.chunk_by(|one, next| one.item == next.item);
        by_item
            .filter_map(|requests| Some(Balance::new(self.first_item, self.sale()?, requests)))
            .collect()
    }
}

impl Balance {
    fn new(first_item: u64, log: &SaleLog, requests: &[HttpRequest]) -> Self {
        let index = requests[0].item;
        let none = Rows::default();
        let rows = log.rows.as_ref().map(|all| all.get(&index).unwrap_or(&none));
        let sold = requests.iter().filter(|it| it.outcome == Outcome::Granted);
        let mut balance = Self {
            item: first_item.saturating_add(index.into()),
            stock: log.stock.into(),
            per_user: log.per_user.map(u64::from),
            unchanged_ms: log.unchanged_ms,
            remaining: rows.and_then(|it| it.remaining),
            orders: rows.map_or(0, |it| it.orders.len() as u64),
            contended: overlap(requests.iter()),
            at: sold.map(|it| it.ended).max().unwrap_or(requests[0].sent),
            ..Self::default()
        };
        let orders = rows.map(|it| it.orders.iter().counts());
        balance.unpromised = balance.orders;
        let has_no_users =
            log.per_user.is_none() && rows.is_some_and(|rows| rows.orders.last() == Some(&NOBODY));
        let buyer_of = |request: &&HttpRequest| if has_no_users { NOBODY } else { request.buyer };
        let by_buyer: BTreeMap<_, _> =
            requests.iter().into_group_map_by(buyer_of).into_iter().collect();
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
        let promised = if buyer == NOBODY { sold } else { sold.min(1) };
        self.successful += promised;
        let Some(orders) = orders else { return };
        if promised > orders {
            (self.lost, self.lost_buyer) = (self.lost + promised - orders, buyer);
        } else if sold > orders {
            (self.repeated, self.repeater) = (self.repeated + sold - orders, buyer);
            self.repeated_over_limit +=
                sold.saturating_sub(orders.max(self.per_user.unwrap_or(sold)));
        }
        self.unpromised -= orders.min(sold + unknown);
        self.unanswered += unknown.saturating_sub(orders.saturating_sub(sold));
        self.unconfirmed += orders.saturating_sub(sold).min(unknown);
        self.rejected_orders += if sold + unknown == 0 { orders } else { 0 };
        self.refused |= (orders == 0 || buyer == NOBODY) && count(Outcome::Refused) > 0;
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

    /// The deducted units without an order. A counter may go below zero for buyers who are refused.
    fn reserved(&self) -> u64 {
        self.unordered().min(self.stock.saturating_sub(self.orders))
    }

    /// Those that neither a lost order nor an unknown outcome accounts for.
    fn surplus(&self) -> u64 {
        self.reserved().saturating_sub(self.lost + self.unanswered)
    }

    /// The sales beyond a buyer's limit that have a reply and a deduction, and no order. A set cannot list them.
    fn hidden_duplicates(&self) -> u64 {
        self.surplus().min(self.repeated_over_limit)
    }

    /// Whether replies, deductions and orders differ, so that a write may yet arrive.
    pub fn is_incomplete(&self) -> bool {
        self.lost + self.undeducted() + self.reserved() + self.repeated + self.unpromised > 0
    }

    /// The units that are neither ordered nor promised.
    pub fn unsold(&self) -> u64 {
        self.stock.saturating_sub(self.orders.max(self.successful))
    }

    /// What no reply accounts for, although it is no [`Anomaly`].
    pub fn unexplained(&self) -> Option<String> {
        let count_item = self.item;
        match (self.unpromised, self.surplus() - self.hidden_duplicates()) {
            (0, 0) => None,
            (0, count) => Some(text!("sale-unexplained-deductions", count_item, count)),
            (count, _) => Some(text!("sale-unexplained-orders", count_item, count)),
        }
    }

    /// Whether `anomaly` is something missing, which a later write could still supply. An excess is final.
    const fn is_absence(&self, anomaly: Anomaly) -> bool {
        match anomaly {
            Anomaly::Oversell => false,
            Anomaly::DuplicateOrder => self.duplicates == 0,
            Anomaly::LostOrder | Anomaly::LostUpdate => true,
        }
    }

    /// Whether `anomaly` occurred, and the rows are final enough to show it.
    pub fn proves(&self, anomaly: Anomaly) -> bool {
        self.count(anomaly) > 0 && (!self.is_absence(anomaly) || self.unchanged_ms.is_some())
    }

    /// The buyer whom `anomaly` concerns, if it is one.
    fn buyer(&self, anomaly: Anomaly) -> Option<u32> {
        match anomaly {
            Anomaly::DuplicateOrder => {
                Some(if self.duplicates > 0 { self.duplicated.0 } else { self.repeater })
            }
            Anomaly::LostOrder => Some(self.lost_buyer).filter(|buyer| *buyer != NOBODY),
            Anomaly::Oversell | Anomaly::LostUpdate => None,
        }
    }

    /// How often `anomaly` occurred.
    pub fn count(&self, anomaly: Anomaly) -> u64 {
        match anomaly {
            Anomaly::Oversell => self.orders.max(self.successful).saturating_sub(self.stock),
            Anomaly::DuplicateOrder => self.duplicates + self.hidden_duplicates(),
            Anomaly::LostOrder => self.lost,
            // A request that failed may have stored its order without the deduction.
            Anomaly::LostUpdate => self.undeducted().saturating_sub(self.unconfirmed),
        }
    }

    /// How often `anomaly` could have occurred.
    pub fn opportunities(&self, anomaly: Anomaly) -> u64 {
        match anomaly {
            Anomaly::Oversell => u64::from(self.contended && self.unsold() == 0),
            Anomaly::DuplicateOrder => self.raced_buyers,
            Anomaly::LostOrder => self.successful,
            Anomaly::LostUpdate if self.contended && self.remaining.is_some() => self.orders,
            Anomaly::LostUpdate => 0,
        }
    }

    /// Whether `request` may have contributed to an `anomaly` of this item.
    pub(crate) fn involves(
        &self,
        anomaly: Anomaly,
        record: &HttpRecord,
        request: &HttpRequest,
    ) -> bool {
        self.item.checked_sub(record.first_item) == Some(request.item.into())
            && self.buyer(anomaly).is_none_or(|buyer| request.buyer == buyer)
            && (request.outcome == Outcome::Granted || !request.was_answered())
    }

    /// Describes an `anomaly` that occurred. `record` has the values of the users.
    pub fn describe(&self, anomaly: Anomaly, record: &HttpRecord) -> String {
        let Self { item: count_item, stock: count_stock, orders: count, .. } = *self;
        let count_buyer = self.buyer(anomaly).unwrap_or(NOBODY);
        let count_limit = self.per_user.unwrap_or_default();
        let name = record.users.get(&count_buyer);
        let what = match anomaly {
            Anomaly::Oversell if count > count_stock => {
                text!("sale-oversold", count_item, count, count_stock)
            }
            Anomaly::Oversell => {
                text!("sale-overpromised", count_item, count = self.successful, count_stock)
            }
            Anomaly::DuplicateOrder => match (self.duplicated.1, name) {
                (0, _) => {
                    let name = name.cloned().unwrap_or_else(|| count_buyer.to_string());
                    text!("sale-hidden-duplicate", name, count_item, count_limit)
                }
                (count, Some(name)) => {
                    text!("sale-duplicate-order-of", name, count, count_item, count_limit)
                }
                (count, None) => {
                    text!("sale-duplicate-order", count_buyer, count, count_item, count_limit)
                }
            },
            Anomaly::LostOrder => match name {
                _ if count_buyer == NOBODY => {
                    text!("sale-lost-orders", count_item, count, count_sold = self.successful)
                }
                Some(name) => text!("sale-lost-order-of", name, count_item),
                None => text!("sale-lost-order", count_buyer, count_item),
            },
            Anomaly::LostUpdate => {
                let count_remaining = self.remaining.unwrap_or_default();
                text!("sale-lost-update", count_item, count, count_stock, count_remaining)
            }
        };
        match self.unchanged_ms.filter(|_| self.is_absence(anomaly)) {
            Some(count) => text!("sale-assuming-settled", what, count),
            None => what,
        }
    }
}

/// Whether two of `requests`, which are sorted by time, overlapped on different instances.
pub fn overlap<'a>(mut requests: impl Iterator<Item = &'a HttpRequest>) -> bool {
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
    use crate::http::record::Log;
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
        let per_user = (!orders.contains(&NOBODY)).then_some(1);
        let record = HttpRecord::new(
            0,
            Log::Sale(SaleLog {
                stock: 2,
                per_user,
                rows,
                unchanged_ms: None,
                ..SaleLog::default()
            }),
        );
        record.balances(&(0..).zip(replies).map(request).collect_vec()).remove(0)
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
    fn reservations_and_orders_of_rejected_buyers_are_unexplained() {
        let sale = balance(&[(1, Refused), (2, Refused)], 0, &[1]);
        assert_eq!(counts(&sale), [0; 4]);
        assert_eq!((sale.unordered(), sale.rejected_orders, sale.undersold()), (1, 1, 1));
        assert!(
            sale.is_incomplete() && sale.unexplained().unwrap().contains("orders that no reply")
        );
        let reserved =
            |other| balance(&[(1, Granted), (2, other)], 0, &[1]).unexplained().is_some();
        assert_eq!([Refused, Unknown].map(reserved), [true, false]);
        assert!(!balance(&[(1, Granted), (2, Granted), (3, Refused)], -1, &[1, 2]).is_incomplete());
    }

    #[test]
    fn two_replies_with_two_deductions_are_a_duplicate_that_a_set_hides() {
        let sale = balance(&[(1, Granted), (1, Granted)], 0, &[1]);
        assert_eq!((counts(&sale), sale.unexplained()), ([0, 1, 0, 0], None));
        assert!(!sale.proves(Anomaly::DuplicateOrder), "the unit may yet be returned");
    }

    #[test]
    fn orders_without_a_user_are_counted() {
        let replies = [(1, Granted), (2, Granted), (3, Refused)];
        assert!(!balance(&replies, 0, &[NOBODY; 2]).is_incomplete());
        assert_eq!(counts(&balance(&replies, 0, &[NOBODY])), [0, 0, 1, 0]);
    }

    #[test]
    fn requests_contend_only_at_the_same_time_on_different_instances() {
        let at =
            |instance, sent, ended| HttpRequest { ended, ..HttpRequest::new(0, 1, instance, sent) };
        assert!(overlap([at(0, 0, 9), at(0, 1, 2), at(1, 5, 6)].iter()));
        assert!(!overlap([at(0, 0, 5), at(0, 1, 4), at(1, 5, 6)].iter()));
    }
}
