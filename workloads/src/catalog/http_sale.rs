//! `http-sale`: a flash sale in a user's application, checked by its replies and its stored rows.

use results::history::event::Outcome;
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
**denied**. A request that was not sent is an **error**. Anything else is **unknown**.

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
| `stock` | `5` | units per item |
| `buyers` | `10` | requests per item, without repeated ones |
| `hot-item` | `false` | whether the load asks for [one best-seller](capacity.md#applications), in place of `stock` and `buyers` |
| `timeout` | `10s` | how long a reply may take |
| `settle` | `2s` | how long the rows must stay unchanged before a missing order or deduction counts |
";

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
    /// The units of each item.
    stock: u32,
    /// The requests for each item, without repeated ones.
    buyers: u32,
    /// How long the rows must stay unchanged before a missing order or deduction counts.
    settle: Period,
    /// Whether the load asks for one item, whose stock lasts for most of a trial.
    hot_item: Option<bool>,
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
            stock: 5,
            buyers: 10,
            hot_item: None,
            settle: Period::millis(2_000),
        }
    }
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let (common, options) = settings::read::<Options>(block)?;
    let Options { stock, buyers, per_user, settle: Period(settle), .. } = options;
    within("stock", stock.into(), 1..=1_000_000)?;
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
    let terms = Terms::Sale { stock, buyers, per_user, settle, is_hot };
    HttpWorkload::build(common, &options, terms, rules, statements)
}
