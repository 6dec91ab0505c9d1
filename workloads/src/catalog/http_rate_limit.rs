//! `http-rate-limit`: the rate limiter of a user's application, checked by the times of its
//! replies.

use history::event::Outcome;
use history::http::quota::{Limiting, Quota, Scope};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::http::rules::Rules;
use crate::http::settings::{self, WrittenRules};
use crate::http::terms::nanos;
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
application. See [Testing a rate limiter](rate-limiters.md).

In a [replay with `key`](reference/applications.md#replays-and-crowds), each key is a user, in place of `active-users`.

A reply that matches `admitted` is **granted**, and one that matches `limited` is **refused**.

**Invariant**, per quota: there are instants between the sending of the admitted requests and their replies that the \
algorithm allows (otherwise *over-admission*), and no request is limited while its quota certainly has room (*lock-out*).

| option | default | meaning |
|---|---|---|
| `request` | required | method, path and query, with `{{user}}` or the columns of `users` |
| `admitted` | `{ status: 200 }` | the rule for a request that passed the limiter |
| `limited` | `{ status: 429 }` | the rule for one that did not |
| `limit`, `window` | required | the admissions of one user in each window |
| `algorithm` | any | `fixed-window`, `sliding-window`, `sliding-counter`, `token-bucket`, `gcra`, `stepped-bucket` or `leaky-bucket` |
| `burst` | `limit` | the size of a bucket; for `leaky-bucket`, nginx's `burst`, which defaults to 0 |
| `per` | `user` | who has one quota: `user`, `address` or `everyone` |
| `counts-limited` | `false` | whether limited requests use the quota too |
| `block-for` | `0s` | for how long a user may be blocked who has exceeded the quota |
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
    /// The algorithm that the limiter promises. Default: any.
    algorithm: Option<Limiting>,
    /// The size of a bucket. Default: `limit`. For `leaky-bucket`, the `burst` of nginx.
    burst: Option<u32>,
    /// Who has one quota. Default: each user.
    per: Option<Scope>,
    /// Whether limited requests use the quota too.
    counts_limited: Option<bool>,
    /// For how long a user may be blocked who has exceeded the quota.
    block_for: Option<Period>,
    /// The users who send requests.
    active_users: u32,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            admitted: Some(settings::status(200)),
            limited: Some(settings::status(429)),
            limit: None,
            window: None,
            algorithm: None,
            burst: None,
            per: None,
            counts_limited: None,
            block_for: None,
            active_users: 4,
        }
    }
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let (common, options) = settings::read::<Options>(block)?;
    let Options { limit: Some(limit), window: Some(window), algorithm, .. } = options else {
        let example = "limit: 10, window: 1s";
        return invalid("limit", format!("state what the limiter promises, as in {example}"));
    };
    let burst = match algorithm {
        // The `burst` of nginx counts only the requests beyond the first.
        Some(Limiting::LeakyBucket) => options.burst.unwrap_or(0).saturating_add(1),
        _ => options.burst.unwrap_or(limit),
    };

    within("limit", limit.into(), 1..=10_000_000)?;
    within("burst", burst.into(), 1..=10_000_000)?;
    within("active-users", options.active_users.into(), 1..=1_000_000)?;
    if !(10..=86_400_000).contains(&window.0.as_millis()) {
        return invalid("window", "a window must be between 10ms and 24h");
    }
    let counts_in_windows = matches!(
        algorithm,
        Some(Limiting::FixedWindow | Limiting::SlidingWindow | Limiting::SlidingCounter)
    );
    if options.burst.is_some() && counts_in_windows {
        return invalid(
            "burst",
            "only a bucket has one; remove it, or use stepped-bucket or token-bucket",
        );
    }

    let rules = Rules::new(&[
        ("admitted", Outcome::Granted, &options.admitted),
        ("limited", Outcome::Refused, &options.limited),
    ])?;
    let terms = Terms::Limiter {
        quota: Quota {
            algorithm,
            limit,
            burst,
            window_ns: nanos(window.0),
            per: options.per.unwrap_or_default(),
            counts_limited: options.counts_limited.unwrap_or_default(),
            block_ns: options.block_for.map_or(0, |time| nanos(time.0)),
        },
        users: options.active_users,
    };
    HttpWorkload::build(common, &options, terms, rules, Vec::new())
}
