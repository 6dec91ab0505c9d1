//! The options of `http-sale`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use strategies::units::Period;

use super::briefing::Briefing;

/// One value, or a list of them.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected one such value, or a list of them")]
#[schemars(inline)]
pub(super) enum Several<T> {
    Many(Vec<T>),
    One(T),
}

impl<T> Several<T> {
    pub(super) fn of(option: Option<&Self>) -> &[T] {
        match option {
            None => &[],
            Some(Self::Many(all)) => all,
            Some(Self::One(one)) => std::slice::from_ref(one),
        }
    }
}

/// SQL for the database, or the name of a backend with a statement for it.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected SQL as text, or a command as in { redis: GET key }")]
pub(super) enum Written {
    Sql(String),
    On(BTreeMap<String, String>),
}

pub(super) type Rules = Option<Several<Map<String, Value>>>;
pub(super) type Statements = Option<Several<Written>>;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(super) struct Options {
    /// The method, path and query, as in `POST /buy?item={{item}}&user={{user}}`. Required.
    pub(super) request: String,
    /// Headers of the request. Pass a secret as `${NAME}`, or as a column of `users`.
    pub(super) headers: BTreeMap<String, String>,
    /// A JSON body, as a value or as text.
    pub(super) json: Option<Value>,
    /// The fields of a form body.
    pub(super) form: Option<Map<String, Value>>,
    /// A CSV file with a header row and the column `user`. Each column is a variable.
    pub(super) users: Option<String>,
    /// The replies that promise an order. Required.
    pub(super) sold: Rules,
    /// The replies for sold out and already ordered.
    pub(super) refused: Rules,
    /// The replies for a lock timeout or a rate limit.
    pub(super) busy: Rules,
    /// Statements that run before each trial.
    pub(super) reset: Statements,
    /// Statements that create `{{item}}` with `{{stock}}` units. Required.
    pub(super) each_item: Statements,
    /// Statements that create `{{user}}`, or its session.
    pub(super) each_user: Statements,
    /// A query for the stock: rows of item and units, or a Redis command for `{{item}}`. Required.
    pub(super) remaining: Option<Written>,
    /// A query for the orders: rows of item and user, or a Redis command that lists the users of `{{item}}`. Required.
    pub(super) orders: Option<Written>,
    /// The most orders of one user for one item.
    pub(super) per_user: Option<u32>,
    /// The units of each item.
    pub(super) stock: u32,
    /// The requests for each item, without repeated ones.
    pub(super) buyers: u32,
    /// How long a reply may take.
    pub(super) timeout: Period,
    /// How long the rows must stay unchanged before a missing order or deduction counts.
    pub(super) settle: Period,
    /// Set by the controller for the agents of a trial, and never saved.
    #[serde(skip_serializing)]
    #[schemars(skip)]
    pub(super) briefing: Option<Briefing>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            request: String::new(),
            headers: BTreeMap::new(),
            json: None,
            form: None,
            users: None,
            sold: None,
            refused: None,
            busy: None,
            reset: None,
            each_item: None,
            each_user: None,
            remaining: None,
            orders: None,
            per_user: None,
            stock: 5,
            buyers: 10,
            timeout: Period::millis(10_000),
            settle: Period::millis(2_000),
            briefing: None,
        }
    }
}
