//! Turns the balances of an application's sale into the finding of one anomaly.

use itertools::Itertools as _;

use crate::analysis::checker::History;
use crate::analysis::tally::Tally;
use crate::history::verdict::{Finding, Proof};
use crate::http_sale::HttpSale;
use crate::http_sale::balance::{Anomaly, Balance};
use crate::http_sale::purchase::Purchase;
use crate::text::message::text;

/// The most requests in the evidence of a violation.
const SHOWN: usize = 6;

pub(crate) fn check(mut tally: Tally, history: &History, anomaly: Anomaly) -> Finding {
    let Some(sale) = history.http_sale() else {
        return tally.undecided(history, &text!("unknown-resource-unreadable"));
    };
    // A missing request may be the one that excuses a missing deduction.
    let excusable = anomaly == Anomaly::LostUpdate && history.truncated.is_some();
    let is_final = sale.books.proves(anomaly) && !excusable;
    tally.by(Proof::Server).add_opportunities(sale.total(|it| it.opportunities(anomaly)));
    for balance in sale.balances.iter().filter(|it| is_final && it.count(anomaly) > 0) {
        let describe = || {
            let involved =
                sale.purchases.iter().filter(|it| balance.involves(anomaly, &sale.books, it));
            (
                balance.describe(anomaly, &sale.books),
                involved.tail(SHOWN).map(Purchase::event).collect(),
            )
        };
        tally.violations_at(balance.count(anomaly), balance.at, describe);
    }
    match doubt(sale, anomaly) {
        Some(reason) => tally.undecided(history, &reason),
        None if anomaly == Anomaly::DuplicateOrder && !tally.has_opportunities() => {
            tally.undecided(history, &text!("sale-no-repeated-buyer"))
        }
        None => tally.conclude(history, &text!("unknown-no-decrement")),
    }
}

/// Why it proves nothing that `anomaly` was not seen.
fn doubt(sale: &HttpSale, anomaly: Anomaly) -> Option<String> {
    let books = &sale.books;
    let undeducted = sale.total(Balance::undeducted);
    Some(if books.rows.is_none() {
        let unread = |error| text!("sale-rows-unread", error);
        books.error.as_ref().map_or_else(|| text!("unknown-resource-unreadable"), unread)
    } else if books.unchanged_ms.is_none() && sale.balances.iter().any(Balance::is_incomplete) {
        text!("sale-unsettled")
    } else if sale.sellers() < 2 {
        text!("sale-too-few-sellers", count = sale.sellers())
    } else if sale.total(|it| it.opportunities(Anomaly::Oversell)) == 0 {
        text!("sale-not-contended")
    } else if anomaly == Anomaly::LostUpdate && undeducted > 0 {
        text!("sale-excused", count = undeducted)
    } else {
        return None;
    })
}
