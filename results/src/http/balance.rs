//! Compares the replies for one item of a sale with its stored rows.
//!
//! A request with an unknown outcome may or may not have stored an order. It can explain an order
//! or a deduction that no reply confirms, but it never excuses an oversell.

use std::collections::BTreeMap;

use history::event::{Nanos, Outcome};
use history::http::record::{HttpRecord, Rows, SaleLog};
use history::http::request::HttpRequest;
use history::verdict::ViolationKind;
use itertools::Itertools as _;
use text::message::{Message, message};

/// The buyer of an order that names no known user. Without `per-user`, if an item has only such
/// orders, all of its requests are counted under this buyer.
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

    /// The name under which the anomaly is reported as a violation.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Oversell => ViolationKind::Oversell.name(),
            Self::DuplicateOrder => "duplicate-order",
            Self::LostOrder => "lost-order",
            Self::LostUpdate => ViolationKind::LostUpdate.name(),
        }
    }
}

/// The replies and the rows of one item, counted and compared.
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
    /// The orders beyond the limit of their buyers.
    duplicates: u64,
    /// One buyer who has more orders than the limit.
    duplicate_buyer: u32,
    /// The number of all orders of `duplicate_buyer`.
    duplicate_buyer_orders: u64,
    /// The orders that were promised by a `sold` reply and are not stored.
    lost: u64,
    /// A successful buyer without an order.
    lost_buyer: u32,
    /// The `sold` replies that buyers with an order got beyond their orders. An idempotent
    /// application may give these.
    repeated: u64,
    /// The `repeated` replies that exceed their buyer's limit.
    repeated_over_limit: u64,
    /// One buyer who got `repeated` replies.
    repeater: u32,
    /// The requests of unknown outcome that have no order.
    unanswered: u64,
    /// The orders that neither a `sold` reply nor an unknown outcome accounts for.
    unpromised: u64,
    /// For how long the rows had not changed, if lockbench waited for what is missing.
    unchanged_ms: Option<u64>,
    /// Orders that only a request of unknown outcome accounts for.
    unconfirmed: u64,
    /// The orders of buyers whose requests were all rejected.
    pub(crate) rejected_orders: u64,
    /// Whether a buyer without an order was refused.
    refused: bool,
    /// Whether requests on different instances overlapped.
    contended: bool,
    /// The buyers with an order who sent more requests than their limit, some of which overlapped
    /// on different instances.
    raced_buyers: u64,
    /// When the last `sold` reply arrived, or else the first request was sent.
    pub(crate) at: Nanos,
}

/// The balance of each item of `requests`, which are sorted by item and time.
pub fn balances(record: &HttpRecord, requests: &[HttpRequest]) -> Vec<Balance> {
    let by_item = requests.chunk_by(|one, next| one.item == next.item);
    by_item
        .filter_map(|requests| Some(Balance::new(record.first_item, record.sale()?, requests)))
        .collect()
}

impl Balance {
    fn new(first_item: u64, log: &SaleLog, requests: &[HttpRequest]) -> Self {
        let index = requests[0].item;
        let no_rows = Rows::default();
        let rows = log.rows.as_ref().map(|by_item| by_item.get(&index).unwrap_or(&no_rows));
        let orders = rows.map_or(0, |rows| rows.orders.len() as u64);
        let sold = requests.iter().filter(|request| request.succeeded());
        let mut balance = Self {
            item: first_item.saturating_add(index.into()),
            stock: log.stock_of(index).into(),
            per_user: log.per_user.map(u64::from),
            unchanged_ms: log.unchanged_ms,
            remaining: rows.and_then(|rows| rows.remaining),
            orders,
            // `add_buyer` subtracts the orders that each buyer accounts for.
            unpromised: orders,
            contended: overlap(requests.iter()),
            at: sold.map(|request| request.ended).max().unwrap_or(requests[0].sent),
            ..Self::default()
        };

        // The orders are sorted, so if the last has no user, none has.
        let has_no_users =
            log.per_user.is_none() && rows.is_some_and(|rows| rows.orders.last() == Some(&NOBODY));
        let buyer_of = |request: &&HttpRequest| if has_no_users { NOBODY } else { request.user };
        let requests_by_buyer: BTreeMap<_, _> =
            requests.iter().into_group_map_by(buyer_of).into_iter().collect();

        let orders_by_buyer = rows.map(|rows| rows.orders.iter().counts());
        for (buyer, requests) in requests_by_buyer {
            let stored =
                orders_by_buyer.as_ref().map(|counts| *counts.get(&buyer).unwrap_or(&0) as u64);
            balance.add_buyer(buyer, &requests, stored);
        }
        balance
    }

    /// Compares the `requests` of one buyer with the number of their stored `orders`, which is
    /// `None` if the rows were not read.
    fn add_buyer(&mut self, buyer: u32, requests: &[&HttpRequest], orders: Option<u64>) {
        let count =
            |outcome| requests.iter().filter(|request| request.outcome == outcome).count() as u64;
        let sold = count(Outcome::Granted);
        let unknown = requests.iter().filter(|request| !request.was_answered()).count() as u64;

        // An idempotent application may confirm the same order several times.
        let promised = if buyer == NOBODY { sold } else { sold.min(1) };
        self.successful += promised;
        let Some(orders) = orders else { return };

        // Replies without an order.
        if promised > orders {
            self.lost += promised - orders;
            self.lost_buyer = buyer;
        } else if sold > orders {
            self.repeated += sold - orders;
            self.repeater = buyer;
            self.repeated_over_limit +=
                sold.saturating_sub(orders.max(self.per_user.unwrap_or(sold)));
        }

        // Orders without a reply, which requests with an unknown outcome may explain.
        let orders_without_reply = orders.saturating_sub(sold);
        self.unpromised -= orders.min(sold + unknown);
        self.unanswered += unknown.saturating_sub(orders_without_reply);
        self.unconfirmed += orders_without_reply.min(unknown);
        if sold + unknown == 0 {
            self.rejected_orders += orders;
        }
        if (orders == 0 || buyer == NOBODY) && count(Outcome::Refused) > 0 {
            self.refused = true;
        }

        // Orders beyond the limit of `per-user`.
        let Some(limit) = self.per_user else { return };
        if orders > limit {
            self.duplicates += orders - limit;
            self.duplicate_buyer = buyer;
            self.duplicate_buyer_orders = orders;
        }
        // A retry only replaces a request that was rejected.
        let submitted = requests.iter().filter(|request| !request.is_retry).count() as u64;
        let raced = submitted > limit && overlap(requests.iter().copied());
        if raced && orders > 0 {
            self.raced_buyers += 1;
        }
    }

    /// The units that were deducted from the stock; `None` if the remaining stock is not known.
    fn deducted(&self) -> Option<i64> {
        Some(self.stock.cast_signed().saturating_sub(self.remaining?))
    }

    /// The orders for which no unit was deducted, including those that an unknown outcome excuses.
    pub fn undeducted(&self) -> u64 {
        let Some(deducted) = self.deducted() else { return 0 };
        let missing = self.orders.cast_signed().saturating_sub(deducted);
        missing.max(0).unsigned_abs().min(self.orders)
    }

    /// The units that were deducted beyond the number of orders.
    pub(crate) fn unordered(&self) -> u64 {
        let Some(deducted) = self.deducted() else { return 0 };
        let surplus = deducted.saturating_sub(self.orders.cast_signed());
        surplus.max(0).unsigned_abs()
    }

    /// The units without an order, if a buyer was refused although they were left.
    pub(crate) const fn undersold(&self) -> u64 {
        if self.refused { self.stock.saturating_sub(self.orders) } else { 0 }
    }

    /// The deducted units without an order, up to the stock. Anything beyond does not count,
    /// because a counter may go below zero for buyers who are refused.
    fn reserved(&self) -> u64 {
        self.unordered().min(self.stock.saturating_sub(self.orders))
    }

    /// The reserved units that neither a lost order nor an unknown outcome accounts for.
    fn surplus(&self) -> u64 {
        self.reserved().saturating_sub(self.lost + self.unanswered)
    }

    /// The sales beyond a buyer's limit that have a reply and a deduction, but no order. If the
    /// orders are stored in a set, a duplicate cannot show up in any other way.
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

    /// Describes orders or deductions that no reply accounts for, although they are no [`Anomaly`].
    pub fn unexplained(&self) -> Option<Message> {
        let count_item = self.item;
        match (self.unpromised, self.surplus() - self.hidden_duplicates()) {
            (0, 0) => None,
            (0, count) => Some(message!("sale-unexplained-deductions", count_item, count)),
            (count, _) => Some(message!("sale-unexplained-orders", count_item, count)),
        }
    }

    /// Whether `anomaly` is something missing, which a later write could still supply. An excess is
    /// final.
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

    /// A buyer who is affected by `anomaly`; `None` if it concerns the item as a whole.
    fn buyer(&self, anomaly: Anomaly) -> Option<u32> {
        match anomaly {
            Anomaly::DuplicateOrder => {
                Some(if self.duplicates > 0 { self.duplicate_buyer } else { self.repeater })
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
            && self.buyer(anomaly).is_none_or(|buyer| request.user == buyer)
            && (request.outcome == Outcome::Granted || !request.was_answered())
    }

    /// Describes an `anomaly` that occurred.
    pub fn describe(&self, anomaly: Anomaly) -> Message {
        let Self { item: count_item, stock: count_stock, orders: count, .. } = *self;
        let count_buyer = self.buyer(anomaly).unwrap_or(NOBODY);
        let count_limit = self.per_user.unwrap_or_default();

        let what = match anomaly {
            Anomaly::Oversell if count > count_stock => {
                message!("sale-oversold", count_item, count, count_stock)
            }
            Anomaly::Oversell => {
                message!("sale-overpromised", count_item, count = self.successful, count_stock)
            }
            Anomaly::DuplicateOrder => match self.duplicate_buyer_orders {
                0 => message!("sale-hidden-duplicate", name = count_buyer, count_item, count_limit),
                count => {
                    message!("sale-duplicate-order", count_buyer, count, count_item, count_limit)
                }
            },
            Anomaly::LostOrder if count_buyer == NOBODY => {
                message!("sale-lost-orders", count_item, count, count_sold = self.successful)
            }
            Anomaly::LostOrder => message!("sale-lost-order", count_buyer, count_item),
            Anomaly::LostUpdate => {
                let count_remaining = self.remaining.unwrap_or_default();
                message!("sale-lost-update", count_item, count, count_stock, count_remaining)
            }
        };

        // A missing write might still arrive, so say for how long it was awaited.
        match self.unchanged_ms {
            Some(count) if self.is_absence(anomaly) => {
                message!("sale-assuming-settled", what, count)
            }
            _ => what,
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
    use Outcome::{Cancelled, Denied, Granted, Refused, Unknown};
    use history::http::record::Log;

    use super::*;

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
        balances(&record, &(0..).zip(replies).map(request).collect_vec()).remove(0)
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
    fn each_item_of_a_log_is_checked_against_its_own_stock() {
        let sold =
            |(item, buyer)| HttpRequest { outcome: Granted, ..HttpRequest::new(item, buyer, 0, 0) };
        let log = SaleLog { stock: 5, stocks: vec![2, 1], ..SaleLog::default() };
        let saved = serde_json::to_string(&HttpRecord::new(0, Log::Sale(log))).unwrap();
        let record: HttpRecord = serde_json::from_str(&saved).unwrap();

        let balances = balances(&record, &[(0, 1), (0, 2), (1, 3), (1, 4)].map(sold));
        assert_eq!(balances.iter().map(|it| it.count(Anomaly::Oversell)).collect_vec(), [0, 1]);
    }

    #[test]
    fn a_retry_is_neither_a_duplicate_nor_an_opportunity_for_one() {
        let request = |instance, outcome, is_retry| HttpRequest {
            ended: 100,
            outcome,
            is_retry,
            ..HttpRequest::new(0, 1, instance, 0)
        };
        let requests =
            [request(0, Granted, false), request(1, Denied, false), request(0, Granted, true)];
        let rows = Some([(0, Rows { remaining: Some(3), orders: vec![1, 1] })].into());
        let log = SaleLog { stock: 5, per_user: Some(2), rows, ..SaleLog::default() };

        let sale = Balance::new(0, &log, &requests);
        assert_eq!((counts(&sale), sale.opportunities(Anomaly::DuplicateOrder)), ([0; 4], 0));
        assert!(!sale.is_incomplete());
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
