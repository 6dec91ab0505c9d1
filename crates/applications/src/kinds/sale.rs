//! A sale, whose rows are compared with its replies.

use anyhow::Result;
use async_trait::async_trait;
use history::event::Outcome;
use history::http::record::{HttpRecord, Rows};
use history::http::request::{HttpRequest, ITEMS_MAX};
use itertools::Itertools as _;
use text::message::text;
use workloads::http::HttpWorkload;

use crate::client::AppClient;
use crate::data::{Data, Source};
use crate::kind::Kind;
use crate::kinds::{contender, rows};
use crate::supply::{Demand, Supply};
use crate::visit::{USERS, Visit};

/// How often the probe tries again while an instance stores the order, but its reply matches no
/// rule. Each attempt takes a user, and the last user is kept for the sold-out item.
const ATTEMPTS: u64 = USERS - 1;

/// The stock of a hot item, as a share of the expected requests. It sells out near the end of a
/// trial.
const HOT_STOCK_SHARE: f64 = 0.8;

/// The buyers who find a hot item sold out.
const HOT_SURPLUS: u64 = 3;

/// With `stock: auto`, an item of a log has stock for this percentage of its requests. Only an item
/// that sells out can be oversold, but a sold-out reply is less work than the sale in the log.
const LOGGED_STOCK_PERCENT: u64 = 95;

/// The users who are kept for contenders, because the requests of a log use all others.
const LOGGED_CONTENDERS: u64 = 50;

pub(super) struct Sale<'a> {
    pub(super) workload: &'a HttpWorkload,
    pub(super) stock: u32,
    pub(super) is_stock_auto: bool,
    pub(super) buyers: u32,
    pub(super) is_hot: bool,
}

#[async_trait(?Send)]
impl Kind for Sale<'_> {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    fn supply(&self, demand @ Demand { requests: mean, is_open_loop, threads }: Demand) -> Supply {
        let requests = demand.most_requests();
        if self.is_hot && is_open_loop {
            // Only an item that sells out can be oversold, so another takes over near the end.
            let stock = ((mean * HOT_STOCK_SHARE) as u32).max(self.stock);
            let buyers = u64::from(stock) + HOT_SURPLUS;
            return Supply {
                items: (requests / buyers as f64) as u32 + 2,
                stock,
                users: requests as u64 + buyers.min(self.buyers.into()),
                hot_buyers: Some(buyers),
                ..Supply::default()
            };
        }

        if self.is_hot {
            // The rate of a closed loop is not known, so the item cannot be made to sell out.
            return Supply {
                items: 1,
                stock: requests as u32,
                users: requests as u64,
                hot_buyers: Some((requests as u64 / u64::from(threads)).max(1)),
                ..Supply::default()
            };
        }

        let items =
            ((requests / f64::from(self.buyers)) as u32).saturating_add(threads).min(ITEMS_MAX);
        Supply {
            items,
            stock: self.stock,
            users: u64::from(items) * u64::from(self.buyers),
            ..Supply::default()
        }
    }

    fn logged_supply(&self, requests: &[u32]) -> Supply {
        let is_auto = self.is_stock_auto || self.is_hot;
        let stock_for = |requests: &u32| {
            let most = u64::from(*requests) * LOGGED_STOCK_PERCENT / 100;
            if is_auto { most.try_into().unwrap_or(u32::MAX).max(1) } else { self.stock }
        };

        let supply = Supply::for_each(requests);
        Supply {
            stock: self.stock,
            stocks: requests.iter().map(stock_for).collect(),
            users: supply.users + LOGGED_CONTENDERS,
            ..supply
        }
    }

    fn data(&self) -> Data {
        let source = |option| Source::of(self.workload.statements_of(option));
        Data { stock: source("remaining"), orders: source("orders"), ..Data::default() }
    }

    async fn probe(&self, visit: &mut Visit<'_>) -> Result<Option<String>> {
        let problem = probe_sale(visit).await?;
        visit.stored = rows::shown(visit.client, visit.record.first_item).await?;
        Ok(problem)
    }

    async fn run_beside_load(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        supply: &Supply,
    ) -> Result<()> {
        if !supply.stocks.is_empty() {
            let spare_user = |_, count| supply.users - 1 - count % LOGGED_CONTENDERS;
            return contender::run(client, record, supply, spare_user).await;
        }

        let buyers = supply.hot_buyers.unwrap_or(self.buyers.into());
        contender::run(client, record, supply, |item, count| (item + 1) * buyers + count).await
    }

    async fn observe(
        &self,
        client: &AppClient<'_>,
        record: &mut HttpRecord,
        requests: &[HttpRequest],
    ) -> Result<()> {
        rows::settle(client, record, requests).await
    }
}

/// Creates an item with one unit and buys it. Returns the first problem with the replies or the
/// rows.
async fn probe_sale(visit: &mut Visit<'_>) -> Result<Option<String>> {
    for attempt in 0..ATTEMPTS {
        visit.record = visit.client.create_items(1, 1).await?;
        visit.asked.clear();

        let before = stored(visit).await?;
        if before.remaining != Some(1) {
            return Ok(Some(text!("app-probe-no-stock", count_item = visit.record.first_item)));
        }
        if !before.orders.is_empty() {
            return Ok(Some(text!("app-probe-early-order")));
        }

        match buy(visit, attempt).await? {
            (Outcome::Granted, rows) => return probe_after_sale(visit, rows).await,
            (Outcome::Unknown, rows) if !rows.orders.is_empty() => {}
            _ => break,
        }
    }
    Ok(visit.mismatch(Outcome::Granted))
}

/// Checks the `rows` after the only unit was sold, and then asks for another.
async fn probe_after_sale(visit: &mut Visit<'_>, rows: Rows) -> Result<Option<String>> {
    match rows.orders[..] {
        [] => return Ok(Some(text!("app-probe-no-order"))),
        [0] if visit.client.workload.terms.per_user().is_none() => {}
        [buyer] if buyer == visit.asked[0].request.user => {}
        _ => return Ok(Some(text!("app-probe-other-order"))),
    }
    if rows.remaining != Some(0) {
        return Ok(Some(text!("app-probe-not-deducted")));
    }

    // The item is sold out, so a second buyer must be rejected.
    Ok(match buy(visit, ATTEMPTS).await? {
        // The scenario is right, and the load will show the oversell.
        (_, rows) if rows.orders.len() > 1 => None,
        (Outcome::Granted, _) => Some(text!("app-probe-sold-too-wide")),
        (Outcome::Refused | Outcome::Denied, _) => None,
        _ => visit.mismatch(Outcome::Refused),
    })
}

/// Sends the request of the visit's user with the index `attempt`. Returns its outcome, and the
/// rows once they have settled.
async fn buy(visit: &mut Visit<'_>, attempt: u64) -> Result<(Outcome, Rows)> {
    let outcome = visit.send(attempt).await;
    let requests = visit.asked.iter().map(|asked| asked.request).collect_vec();
    rows::settle(visit.client, &mut visit.record.clone(), &requests).await?;
    Ok((outcome, stored(visit).await?))
}

async fn stored(visit: &Visit<'_>) -> Result<Rows> {
    Ok(rows::read(visit.client, visit.record.first_item, &[0])
        .await?
        .remove(&0)
        .unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::kinds;

    fn logged_supply(mut options: Value) -> Supply {
        options["request"] = "POST /buy?item={{item}}".into();
        options["sold"] = json!({ "status": 200 });
        options["each-item"] = "INSERT INTO goods VALUES ({{item}}, {{stock}})".into();
        options["remaining"] = "SELECT id, stock FROM goods".into();
        options["orders"] = "SELECT goods_id FROM orders".into();

        let workload = (workloads::catalog::find("http-sale").unwrap().build)(&options).unwrap();
        kinds::of(workload.over_http().unwrap()).logged_supply(&[1_000, 30, 2, 1, 0])
    }

    #[test]
    fn each_item_of_a_log_has_stock_for_most_of_its_requests() {
        for options in [json!({ "stock": "auto" }), json!({ "hot-item": true })] {
            let supply = logged_supply(options);
            assert_eq!(supply.stocks, [950, 28, 1, 1, 1]);
            assert_eq!((supply.items, supply.users), (5, 1_033 + LOGGED_CONTENDERS));
        }
    }

    #[test]
    fn a_number_is_the_stock_of_every_item_of_a_log() {
        assert_eq!(logged_supply(json!({ "stock": 100 })).stocks, [100; 5]);
    }
}
