//! `http-cache`: a cache in a user's application, checked by the SQL statements that rebuild it.

use history::event::Outcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::http::rules::Rules;
use crate::http::settings::{self, Common, WrittenRules, WrittenStatements, WrittenStep};
use crate::http::statements::Statement;
use crate::http::versioning::Versioning;
use crate::http::{HttpWorkload, Terms};
use crate::range::{invalid, within};
use crate::workload::{Entry, Workload};

pub(super) static ENTRY: Entry = Entry {
    name: "http-cache",
    summary: "a cache in your application, checked by its rebuilds and by what readers get after an update",
    page: PAGE,
    schema: settings::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one HTTP request for the same item, and requests alternate between the instances. lockbench expires \
the item's entry again and again, and counts the statements that rebuild it in its proxies. It applies only to an \
application with a `command`. See [Testing a cache](caches.md).

In a [replay with `key`](reference/applications.md#replays-and-crowds), each key is an item. Only the most frequent one is \
expired, updated and checked.

A reply that matches `served` is **granted**, and one that matches `busy` is **denied**.

**Invariant**: there are at most `allowed` rebuilds between two expiries, and one more for each request without an \
answer (otherwise *duplicate-rebuild*). A reader that is sent more than `stale-for` after an acknowledged `update` gets that \
version or a later one (*stale-read*).

| option | default | meaning |
|---|---|---|
| `request` | required | method, path and query, usually with `{{item}}` |
| `served` | `{ status: 200 }` | the rule for a reply with the value |
| `busy` | none | the rule for a lock timeout |
| `each-item` | none | statements that create `{{item}}` |
| `expire` | required with `rebuild` | statements that expire the entry of `{{item}}` |
| `rebuild` | required without `update` | a part of the SQL statement that rebuilds it; `*` is any text, and case and quotes are ignored |
| `allowed` | `1` | the most rebuilds for one expiry |
| `every` | `1s` | the time between expiries, which must be shorter than the entry's own TTL |
| `update` | none | a request that writes `{{version}}` to `{{item}}`: one line, or `request` with `headers`, `json`, `form` and `expect` |
| `value` | required with `update` | the field in which a reader gets that version, such as `$.data.price` |
| `stale-for` | `0s` | for how long after an update readers may get an old value |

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
    /// Statements that expire the entry of `{{item}}`. Required with `rebuild`.
    expire: WrittenStatements,
    /// A part of the SQL statement that rebuilds it, in which `*` is any text. Required without `update`.
    rebuild: Option<String>,
    /// The most rebuilds for one expiry.
    allowed: u32,
    /// The time between expiries.
    every: Period,
    /// A request that writes `{{version}}` to `{{item}}`.
    update: Option<Update>,
    /// The field in which a reader gets that version, such as `$.data.price`.
    value: Option<String>,
    /// For how long after an update readers may get an old value. Default: 0s.
    stale_for: Option<Period>,
}

/// The method, path and query of a request, or all its parts.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(
    untagged,
    expecting = "expected a request as text, or `request` with `headers`, `json`, `form` and `expect`"
)]
#[schemars(inline)]
enum Update {
    Line(String),
    Parts(Box<WrittenStep>),
}

/// The settings for detecting stale reads; `None` if there is no `update` request.
fn versioning(options: &Options, common: &Common) -> Result<Option<Box<Versioning>>, OptionError> {
    let update = match options.update.clone() {
        Some(Update::Line(request)) => request.as_str().into(),
        Some(Update::Parts(step)) => *step,
        None if options.value.is_none() && options.stale_for.is_none() => return Ok(None),
        None => {
            return invalid("update", "`value` and `stale-for` need an `update` request; add one");
        }
    };
    let stale_for = options.stale_for.map_or_default(|time| time.0);
    Ok(Some(Versioning::new(update, common, options.value.as_deref(), stale_for)?.into()))
}

impl Default for Options {
    fn default() -> Self {
        Self {
            served: Some(settings::status(200)),
            busy: None,
            each_item: None,
            expire: None,
            rebuild: None,
            update: None,
            value: None,
            stale_for: None,
            allowed: 1,
            every: Period::millis(1_000),
        }
    }
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let (common, options) = settings::read::<Options>(block)?;
    within("allowed", options.allowed.into(), 1..=1_000)?;

    let versioning = versioning(&options, &common)?;
    let lacks_pattern = match &options.rebuild {
        Some(pattern) => pattern.trim_matches(['*', ' ']).is_empty(),
        None => versioning.is_none(),
    };
    if lacks_pattern {
        return invalid("rebuild", "a pattern is required, as in rebuild: SELECT * FROM goods");
    }
    if options.rebuild.is_none() && options.allowed > 1 {
        return invalid("allowed", "only `rebuild` counts rebuilds; add it, or remove `allowed`");
    }
    if options.every.0.as_millis() < 10 {
        return invalid("every", "expiries must be at least 10ms apart");
    }

    let expire = Statement::list("expire", &options.expire, Some(&["item"]))?;
    if expire.is_empty() && options.rebuild.is_some() {
        return invalid(
            "expire",
            "a statement is required, as in { redis: \"DEL goods:{{item}}\" }",
        );
    }
    let statements =
        [Statement::list("each-item", &options.each_item, Some(&["item"]))?, expire].concat();

    let rules = Rules::new(&[
        ("served", Outcome::Granted, &options.served),
        ("busy", Outcome::Denied, &options.busy),
    ])?;
    let terms = Terms::Cache {
        rebuild: options.rebuild.clone(),
        allowed: options.allowed,
        every: options.every.0,
        versioning,
    };
    HttpWorkload::build(common, &options, terms, rules, statements)
}
