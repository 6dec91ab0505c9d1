//! `http-rate-limit`: the rate limiter of a user's application, checked by the times of its replies.

use results::history::event::Outcome;
use results::internal::http::{Limiting, Quota};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::http::rules::Rules;
use crate::http::settings::{self, WrittenRules};
use crate::http::{HttpWorkload, Terms};
use crate::range::{invalid, within};
use crate::workload::{Entry, Workload};

pub(super) static ENTRY: Entry = Entry {
    name: "http-rate-limit",
    summary: "the rate limiter of your application, checked by the times of its replies",
    page: PAGE,
    schema: settings::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one HTTP request of a user, whose requests alternate between the instances. It applies only to an \
application. See [Testing an application](applications.md#rate-limiters).

A reply that matches `admitted` is **granted**, and one that matches `limited` is **refused**.

**Invariant**, per user: there are instants between the sending of the admitted requests and their replies that the \
algorithm allows (otherwise *over-admission*).

| option | default | meaning |
|---|---|---|
| `request` | required | method, path and query, with `{{user}}` or the columns of `users` |
| `admitted` | `{ status: 200 }` | the rule for a request that passed the limiter |
| `limited` | `{ status: 429 }` | the rule for one that did not |
| `limit`, `window` | required | the admissions of one user in each window |
| `algorithm` | required | `fixed-window`, `sliding-window` or `token-bucket` |
| `burst` | `limit` | the size of a token bucket |
| `active-users` | `4` | the users who send requests |

It also takes `headers`, `json`, `form`, `users`, `reset`, `each-user` and `timeout`, as [`http-sale`](#http-sale) does.
";

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct Options {
    /// The replies to a request that passed the limiter.
    admitted: WrittenRules,
    /// The replies to one that did not.
    limited: WrittenRules,
    /// The admissions of one user in each window. Required.
    limit: Option<u32>,
    /// The length of a window. Required.
    window: Option<Period>,
    /// The algorithm that the limiter promises. Required.
    algorithm: Option<Limiting>,
    /// The size of a token bucket. Default: `limit`.
    burst: Option<u32>,
    /// The users who send requests.
    active_users: u32,
}

impl Default for Options {
    fn default() -> Self {
        let [admitted, limited] = [200, 429].map(settings::status).map(Some);
        Self {
            admitted,
            limited,
            limit: None,
            window: None,
            algorithm: None,
            burst: None,
            active_users: 4,
        }
    }
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let (common, own) = settings::read::<Options>(block)?;
    let Options { limit: Some(limit), window: Some(window), algorithm: Some(algorithm), .. } = own
    else {
        let example = "limit: 10, window: 1s, algorithm: fixed-window";
        return invalid("limit", format!("state what the limiter promises, as in {example}"));
    };
    let (burst, window_ns) =
        (own.burst.unwrap_or(limit), window.0.as_nanos().try_into().unwrap_or(u64::MAX));
    within("limit", limit.into(), 1..=10_000_000)?;
    within("burst", burst.into(), 1..=10_000_000)?;
    within("active-users", own.active_users.into(), 1..=1_000_000)?;
    if !(10..=86_400_000).contains(&window.0.as_millis()) {
        return invalid("window", "a window must be between 10ms and 24h");
    }
    if own.burst.is_some() && algorithm != Limiting::TokenBucket {
        return invalid("burst", "only a token-bucket has one; remove it");
    }
    let rules = Rules::new(&[
        ("admitted", Outcome::Granted, &own.admitted),
        ("limited", Outcome::Refused, &own.limited),
    ])?;
    let terms = Terms::Limit {
        quota: Quota { algorithm, limit, burst, window_ns },
        users: own.active_users,
    };
    HttpWorkload::build(common, &own, terms, rules, Vec::new())
}
