//! `http-cache`: a cache in a user's application, checked by the SQL statements that rebuild it.

use results::history::event::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::http::rules::Rules;
use crate::http::settings::{self, WrittenRules, WrittenStatements};
use crate::http::statements::Statement;
use crate::http::{HttpWorkload, Terms};
use crate::range::{invalid, within};
use crate::workload::{Entry, Workload};

pub(super) static ENTRY: Entry = Entry {
    name: "http-cache",
    summary: "a cache in your application, checked by the SQL statements that rebuild it",
    page: PAGE,
    schema: settings::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one HTTP request for the same item, and requests alternate between the instances. lockbench expires \
the item's entry again and again, and counts the statements that rebuild it in its proxies. It applies only to an \
application with a `command`. See [Testing an application](applications.md#caches).

A reply that matches `served` is **granted**, and one that matches `busy` is **denied**.

**Invariant**: there are at most `allowed` rebuilds between two expiries, and one more for each request without an \
answer (otherwise *duplicate-rebuild*).

| option | default | meaning |
|---|---|---|
| `request` | required | method, path and query, usually with `{{item}}` |
| `served` | `{ status: 200 }` | the rule for a reply with the value |
| `busy` | none | the rule for a lock timeout |
| `each-item` | none | statements that create `{{item}}` |
| `expire` | required | statements that expire the entry of `{{item}}` |
| `rebuild` | required | a part of the SQL statement that rebuilds it; `*` is any text, and case and quotes are ignored |
| `allowed` | `1` | the most rebuilds for one expiry |
| `every` | `1s` | the time between expiries, which must be shorter than the entry's own TTL |

It also takes `headers`, `json`, `form`, `users`, `reset`, `each-user` and `timeout`, as [`http-sale`](#http-sale) does.
";

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// The replies with the value.
    served: WrittenRules,
    /// The replies for a lock timeout.
    busy: WrittenRules,
    /// Statements that create `{{item}}`.
    each_item: WrittenStatements,
    /// Statements that expire the entry of `{{item}}`. Required.
    expire: WrittenStatements,
    /// A part of the SQL statement that rebuilds it, in which `*` is any text. Required.
    rebuild: String,
    /// The most rebuilds for one expiry.
    allowed: u32,
    /// The time between expiries.
    every: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            served: Some(settings::status(200)),
            busy: None,
            each_item: None,
            expire: None,
            rebuild: String::new(),
            allowed: 1,
            every: Period::millis(1_000),
        }
    }
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let (common, own) = settings::read::<Options>(block)?;
    within("allowed", own.allowed.into(), 1..=1_000)?;
    if own.rebuild.trim_matches(['*', ' ']).is_empty() {
        return invalid("rebuild", "a pattern is required, as in rebuild: SELECT * FROM goods");
    }
    if own.every.0.as_millis() < 10 {
        return invalid("every", "expiries must be at least 10ms apart");
    }
    let expire = Statement::list("expire", &own.expire, Some(&["item"]))?;
    if expire.is_empty() {
        return invalid(
            "expire",
            "a statement is required, as in { redis: \"DEL goods:{{item}}\" }",
        );
    }
    let statements =
        [Statement::list("each-item", &own.each_item, Some(&["item"]))?, expire].concat();
    let rules = Rules::new(&[
        ("served", Outcome::Granted, &own.served),
        ("busy", Outcome::Denied, &own.busy),
    ])?;
    let terms =
        Terms::Cache { rebuild: own.rebuild.clone(), allowed: own.allowed, every: own.every.0 };
    HttpWorkload::build(common, &own, terms, rules, statements)
}
