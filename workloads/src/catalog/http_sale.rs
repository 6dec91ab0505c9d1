//! `http-sale`: a flash sale in a user's application, checked by its replies and its stored rows.

use history::event::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::http::rules::Rules;
use crate::http::settings::{self, Written, WrittenRules, WrittenStatements};
use crate::http::statements::Statement;
use crate::http::{HttpWorkload, Terms};
use crate::range::{invalid, within};
use crate::retries::{Backoff, DEFAULT_PAUSE};
use crate::workload::{Entry, Workload};

pub(super) static ENTRY: Entry = Entry {
    name: "http-sale",
    summary: "a flash sale in your application, checked by its replies and stored rows",
    page: PAGE,
    schema: settings::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one HTTP request of a buyer for one unit. Items go on sale one after another, and their buyers \
alternate between the instances. With `per-user`, a fifth of the buyers submit once more, at the same time on the next \
instance. It applies only to an application. See [Testing a sale](sales.md).

A reply that matches `sold` is **granted**, one that matches `refused` is **refused**, and one that matches `busy` is \
**denied**. A request that was not sent is an **error**. Anything else is **unknown**. Only a denied buyer retries, as \
the same user for the same item, at the next instance.

In a [replay with `key`](reference/applications.md#replays-and-crowds), each key is an item, all items are on sale at once, and \
one buyer in twenty submits once more. `buyers` and `hot-item` then do not choose the items.

**Invariant**, per item, after the load ends: neither its orders nor its successful buyers exceed its stock (otherwise \
*oversell*), no buyer has more than `per-user` orders (*duplicate-order*), every successful buyer has an order \
(*lost-order*), and a unit was deducted for every order (*lost-update*).

| option | default | meaning |
|---|---|---|
| `request` | required | method, path and query, with `{{item}}`, `{{user}}`, `{{uuid}}` and the columns of `users` |
| `headers` | none | headers; a secret is `${NAME}` or a column of `users` |
| `json`, `form` | none | the body |
| `users` | numbers from 1 | a CSV file with a header row and the column `user` |
| `login` | none | [requests that log each user in](application-setup.md#logins) |
| `sold` | required | the rule for a reply that promises an order |
| `refused`, `busy` | none | the rules for sold out or already ordered, and for a lock timeout or a rate limit |
| `reset` | none | statements that run before each trial |
| `each-item` | required | statements that create `{{item}}` with `{{stock}}` units |
| `each-user` | none | statements that create `{{user}}`, or its session |
| `remaining` | required | a query for rows of item and stock, or a Redis command for the stock of `{{item}}` |
| `orders` | required | a query for rows of item and user, or a Redis command for the users of `{{item}}`; without `per-user`, the item is enough |
| `per-user` | no limit | the most orders of one user for one item |
| `stock` | `5`; `auto` in a replay with `key` | units per item; `auto` is 95% of the log's requests for each item, and 5 under other loads |
| `buyers` | `10`; twice a `stock` of 10 or more | requests per item, without repeated ones |
| `retries` | `0` | the most retries of a buyer whose reply matches `busy` |
| `retry-pause` | `50ms` | the delay before the first retry |
| `backoff` | `none` | `exponential`, or `factor`, `max` and `jitter`: [how that delay grows](crowds.md#retries) |
| `hot-item` | `false` | whether the load asks for [one best-seller](reference/capacity.md#applications), in place of `stock` and `buyers` |
| `timeout` | `10s` | how long a reply may take |
| `settle` | `2s` | how long the rows must stay unchanged before a missing order or deduction counts |
";

const DEFAULT_STOCK: u32 = 5;

/// The buyers of an item with a smaller stock than this. A larger stock gets two for each unit.
const DEFAULT_BUYERS: u32 = 10;

/// A number of units, or `auto`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a number of units, or `auto`")]
#[schemars(inline)]
enum Stock {
    Units(u32),
    Named(StockName),
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
enum StockName {
    Auto,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// The replies that promise an order. Required.
    sold: WrittenRules,
    /// The replies for sold out and already ordered.
    refused: WrittenRules,
    /// The replies for a lock timeout or a rate limit.
    busy: WrittenRules,
    /// Statements that create `{{item}}` with `{{stock}}` units. Required.
    each_item: WrittenStatements,
    /// A query for the stock: rows of item and units, or a Redis command for `{{item}}`. Required.
    remaining: Option<Written>,
    /// A query for the orders: rows of item and user, or a Redis command that lists the users of `{{item}}`. Required.
    orders: Option<Written>,
    /// The most orders of one user for one item.
    per_user: Option<u32>,
    /// The units of each item. In a replay with `key`, the default is `auto`: 95% of its requests.
    stock: Stock,
    /// The requests for each item, without repeated ones. Default: 10, or twice a stock of 10 or more.
    buyers: Option<u32>,
    /// How long the rows must stay unchanged before a missing order or deduction counts.
    settle: Period,
    /// Whether the load asks for one item, whose stock lasts for most of a trial.
    hot_item: Option<bool>,
    /// The most retries of a buyer whose reply matches `busy`. Default: 0.
    #[schemars(range(max = 1000))]
    retries: Option<u32>,
    /// The delay before the first retry. Default: 50ms.
    retry_pause: Option<Period>,
    /// How that delay grows, and how much of it is random. Default: `none`.
    #[serde(skip_serializing_if = "Backoff::is_none")]
    backoff: Backoff,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            sold: None,
            refused: None,
            busy: None,
            each_item: None,
            remaining: None,
            orders: None,
            per_user: None,
            stock: Stock::Units(DEFAULT_STOCK),
            buyers: None,
            hot_item: None,
            retries: None,
            retry_pause: None,
            backoff: Backoff::default(),
            settle: Period::millis(2_000),
        }
    }
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let (common, mut options) = settings::read::<Options>(block)?;
    let Options { per_user, settle: Period(settle), .. } = options;
    let stock = if let Stock::Units(units) = options.stock { units } else { DEFAULT_STOCK };
    within("stock", stock.into(), 1..=1_000_000)?;

    let default_buyers = if stock < DEFAULT_BUYERS { DEFAULT_BUYERS } else { 2 * stock };
    let buyers = *options.buyers.get_or_insert(default_buyers);
    within("buyers", buyers.into(), 2..=10_000_000)?;
    within("per-user", per_user.unwrap_or(1).into(), 1..=stock.into())?;
    if buyers <= stock {
        return invalid(
            "stock",
            format!("an oversell needs more `buyers` than the stock of {stock}"),
        );
    }

    let rules = Rules::new(&[
        ("sold", Outcome::Granted, &options.sold),
        ("refused", Outcome::Refused, &options.refused),
        ("busy", Outcome::Denied, &options.busy),
    ])?;

    if options.retries.is_some_and(|retries| retries > 0) {
        if options.busy.is_none() {
            let problem = "only a reply that matches `busy` is retried; add that rule, as in busy: { status: 429 }";
            return invalid("retries", problem);
        }
        options.retry_pause.get_or_insert(DEFAULT_PAUSE);
    }

    let mut statements =
        Statement::list("each-item", &options.each_item, Some(&["item", "stock", "uuid"]))?;
    let is_used = |name: &str| statements.iter().any(|statement| statement.uses(name));
    if !is_used("item") || !is_used("stock") {
        let example = "INSERT INTO goods (id, stock) VALUES ({{item}}, {{stock}})";
        return invalid("each-item", format!("create each item with its stock: {example}"));
    }
    statements.extend([
        Statement::query("orders", options.orders.as_ref(), "goods_id, user_id FROM orders")?,
        Statement::query("remaining", options.remaining.as_ref(), "id, stock FROM goods")?,
    ]);

    let is_hot = options.hot_item == Some(true);
    let is_stock_auto = matches!(options.stock, Stock::Named(StockName::Auto));
    let terms = Terms::Sale { stock, is_stock_auto, buyers, per_user, settle, is_hot };
    HttpWorkload::build(common, &options, terms, rules, statements)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn sale(mut block: Value) -> Result<Box<dyn Workload>, OptionError> {
        block["request"] = "POST /buy?item={{item}}".into();
        block["sold"] = json!({ "status": 200 });
        block["each-item"] = "INSERT INTO goods VALUES ({{item}}, {{stock}})".into();
        block["remaining"] = "SELECT id, stock FROM goods".into();
        block["orders"] = "SELECT goods_id FROM orders".into();
        build(&block)
    }

    #[test]
    fn the_default_buyers_exceed_any_stock() {
        let buyers = |stock| sale(json!({ "stock": stock })).unwrap().options()["buyers"].clone();
        assert_eq!([json!(9), json!(100), json!("auto")].map(buyers), [10, 200, 10]);
        assert_eq!(sale(json!({ "stock": 10, "buyers": 10 })).err().unwrap().path, "stock");
    }

    #[test]
    fn retries_need_a_busy_rule_and_count_towards_a_ceiling() {
        assert_eq!(sale(json!({ "retries": 3 })).err().unwrap().path, "retries");

        let retrying = sale(json!({ "retries": 3, "busy": { "status": 429 } })).unwrap();
        assert_eq!(retrying.options()["retry-pause"], "50ms");
        assert!((retrying.over_http().unwrap().requests_per_arrival() - 4.0).abs() < 1e-9);
    }

    #[test]
    fn unused_retries_are_not_saved() {
        let saved = sale(json!({})).unwrap().options();
        assert_eq!(["retries", "retry-pause", "backoff"].map(|name| saved.get(name)), [None; 3]);
        assert_eq!([&saved["stock"], &saved["buyers"]], [5, 10]);
    }
}
