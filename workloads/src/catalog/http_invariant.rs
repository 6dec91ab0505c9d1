//! `http-invariant`: any requests of a user's application, checked by queries that must return no
//! row.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::http::call::{Call, WrittenCall};
use crate::http::invariant::{Invariant, WrittenInvariant};
use crate::http::settings::{self, WrittenStatements};
use crate::http::statements::Statement;
use crate::http::terms::Mix;
use crate::http::{HttpWorkload, Terms};
use crate::range::{invalid, within};
use crate::workload::{Entry, Workload};

pub(super) static ENTRY: Entry = Entry {
    name: "http-invariant",
    summary: "any requests of your application, checked by queries that must return no row",
    page: PAGE,
    schema,
    build,
};

const PAGE: &str = "\
Each operation is one of several named HTTP requests for an item, such as a wallet or a payment. Items are used one \
after another, and their requests alternate between the instances. It applies only to an application. See \
[Testing any race](invariants.md).

In a [replay with `key`](reference/applications.md#replays-and-crowds), each key is an item, which gets the log's requests in \
place of `per-item`.

A reply that matches `done` is **granted**, one that matches `refused` is **refused**, and one that matches `busy` is \
**denied**. A request that was not sent is an **error**. Anything else is **unknown**.

**Invariant**, after the load ends: no query of `never` returns a row (otherwise *broken-invariant*).

| option | default | meaning |
|---|---|---|
| `requests` | required | up to eight requests by name, each with `request` and `done`, and optionally `refused`, `busy`, `headers`, `json`, `form`, `weight` and `steps` |
| `never` | required | invariants by name: a query whose first column is the item, or a Redis command with `below`, `above` or `differs-from` |
| `each-item` | none | statements that create `{{item}}` |
| `per-item` | `12` | the most requests for one item, which must be enough to reach its limit |
| `headers` | none | headers of all requests and their steps |
| `settle` | `2s` | how long the data must stay unchanged before it is checked |

It also takes `users`, `login`, `reset`, `each-user` and `timeout`, as [`http-sale`](#http-sale) does.
";

/// The most named requests. An audit tests every pair of them.
const REQUESTS_MAX: usize = 8;

/// The options that other HTTP workloads take at the top level, and this one takes for each
/// request.
const PER_REQUEST_OPTIONS: [&str; 3] = ["request", "json", "form"];

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// The requests, by name. Required.
    requests: BTreeMap<String, WrittenCall>,
    /// Queries that must return no row, by name. The first column is the item. Required.
    never: BTreeMap<String, WrittenInvariant>,
    /// Statements that create `{{item}}`.
    each_item: WrittenStatements,
    /// The most requests for one item.
    per_item: u32,
    /// How long the data must stay unchanged before it is checked.
    settle: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            requests: BTreeMap::new(),
            never: BTreeMap::new(),
            each_item: None,
            per_item: 12,
            settle: Period::millis(2_000),
        }
    }
}

fn schema() -> Value {
    let mut schema = settings::schema::<Options>();
    if let Some(properties) = schema["properties"].as_object_mut() {
        properties.retain(|name, _| !PER_REQUEST_OPTIONS.contains(&&**name));
    }
    schema
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    if let Some(option) = PER_REQUEST_OPTIONS.iter().find(|option| block.get(option).is_some()) {
        return invalid(option, "this belongs to one request; move it under a name in `requests`");
    }

    let (common, options) = settings::read::<Options>(block)?;
    within("per-item", options.per_item.into(), 2..=200)?;

    if !(1..=REQUESTS_MAX).contains(&options.requests.len()) {
        return invalid("requests", "name one to eight requests, each with `request` and `done`");
    }
    let calls = options
        .requests
        .iter()
        .map(|(name, written)| Call::named(name, written, &common))
        .collect::<Result<_, _>>()?;

    let names: Vec<_> = options.requests.keys().cloned().collect();
    let never: Vec<_> = options
        .never
        .iter()
        .map(|(name, written)| Invariant::new(name, written, &names))
        .collect::<Result<_, _>>()?;
    if never.is_empty() {
        return invalid(
            "never",
            "name a query that must return no row, with the item as its first column",
        );
    }

    let mut statements = Statement::list("each-item", &options.each_item, Some(&["item", "uuid"]))?;
    statements.extend(never.iter().map(|invariant| invariant.query.clone()));
    let terms = Terms::Invariants(Mix {
        names,
        never,
        per_item: options.per_item,
        settle: options.settle.0,
    });
    HttpWorkload::with_calls(common, &options, terms, calls, statements)
}
