//! The queries of `never`, and the bounds of a value in Redis.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::internal::application::{Syntax, fill, variables};
use strategies::strategy::OptionError;

use super::rules::as_text;
use super::settings::Written;
use super::statements::Statement;
use crate::range::invalid;

/// Decimal fractions are not exact in binary, so closer numbers are equal.
const TOLERANCE: f64 = 1e-6;

/// Whether a value is forbidden that exceeds its bound by this much.
type Test = fn(f64) -> bool;

const BOUNDS: [(&str, Test); 3] = [
    ("below", |excess| excess < -TOLERANCE),
    ("above", |excess| excess > TOLERANCE),
    ("differs-from", |excess| excess.abs() > TOLERANCE),
];

/// A query, or a Redis command with `below`, `above` or `differs-from`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected SQL as text, or a command as in { redis: GET key }")]
#[schemars(inline)]
pub(crate) enum WrittenInvariant {
    Sql(String),
    On(BTreeMap<String, Value>),
}

/// An entry of `never`.
#[derive(Clone)]
pub struct Invariant {
    /// Its key in the scenario.
    pub name: String,
    /// Returns the forbidden rows, or a value that has bounds.
    pub query: Statement,
    bounds: Vec<(Test, String)>,
}

/// The variables with the numbers of done and of unknown requests with this `name`.
pub fn count_variables(name: &str) -> [String; 2] {
    ["done", "unknown"].map(|outcome| format!("{name}.{outcome}"))
}

/// The value of a sum of products, such as `500 - 100 * 3`.
fn evaluate(sum: &str) -> Option<f64> {
    let number = |text: &str| text.trim().parse::<f64>().ok().filter(|number| number.is_finite());
    let terms = sum.trim().replace('-', "+-1*");
    terms
        .strip_prefix('+')
        .unwrap_or(&terms)
        .split('+')
        .map(|term| term.split('*').map(number).product::<Option<f64>>())
        .sum()
}

impl Invariant {
    /// `requests` are the names of those that it may count.
    pub(crate) fn new(
        name: &str,
        written: &WrittenInvariant,
        requests: &[String],
    ) -> Result<Self, OptionError> {
        let path = format!("never.{name}");
        let mut bounds = Vec::new();
        let query = match written.clone() {
            WrittenInvariant::Sql(text) => Written::Sql(text),
            WrittenInvariant::On(mut parts) => {
                bounds.extend(
                    BOUNDS
                        .iter()
                        .filter_map(|(key, test)| Some((*test, as_text(&parts.remove(*key)?)))),
                );
                if parts.len() > 1 {
                    return invalid(
                        &path,
                        "write one backend, and besides it only `below`, `above` or `differs-from`",
                    );
                }
                Written::On(parts.into_iter().map(|(key, value)| (key, as_text(&value))).collect())
            }
        };
        let counts: Vec<_> = requests.iter().flat_map(|name| count_variables(name)).collect();
        let allowed: Vec<_> = counts.iter().map(String::as_str).chain(["item"]).collect();
        let text = serde_json::to_string(written).unwrap_or_default();
        if let Some(name) = variables(&text).find(|name| !allowed.contains(name)) {
            let known = allowed.join(", ");
            return invalid(
                &path,
                format!("`{name}` is not a variable of an invariant; use one of {known}"),
            );
        }
        let query = Statement::new("never", &query, Some(&allowed))
            .or_else(|error| invalid(&path, error.message))?;
        let invariant = Self { name: name.to_owned(), query, bounds };
        invariant.problem().map_or(Ok(invariant), |problem| invalid(&path, problem))
    }

    fn problem(&self) -> Option<&'static str> {
        let is_sum = |bound: &str| evaluate(&fill(bound, Syntax::Plain, |_| "1".into())).is_some();
        Some(match (self.query.words.is_empty(), self.has_bounds(), self.is_per_item()) {
            (true, true, _) => "only a Redis command takes bounds; put the condition in the query",
            (true, _, false) if self.uses_counts() => {
                "a query with counts runs for each item; add a condition such as id = {{item}}"
            }
            (false, false, _) => {
                "say which values are forbidden, with `below`, `above` or `differs-from`"
            }
            (false, _, false) => "a Redis command runs for each item, and needs {{item}}",
            _ if self.bounds.iter().all(|(_, bound)| is_sum(bound)) => return None,
            _ => "a bound has numbers, counts, +, - and *, as in 500 - 100 * {{withdraw.done}}",
        })
    }

    /// The variables in its query and its bounds.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        self.bounds
            .iter()
            .map(|(_, bound)| bound)
            .chain([&self.query.text])
            .flat_map(|text| variables(text))
    }

    /// Whether it depends on the numbers of requests.
    pub fn uses_counts(&self) -> bool {
        self.variables().any(|name| name != "item")
    }

    /// Whether its query runs once for each item.
    pub fn is_per_item(&self) -> bool {
        self.query.uses("item")
    }

    /// Whether it is about a value in Redis.
    pub const fn has_bounds(&self) -> bool {
        !self.bounds.is_empty()
    }

    /// Whether `value` is outside its bounds, with this `number` for each variable.
    pub fn forbids(&self, value: f64, number: impl Fn(&str) -> String) -> bool {
        self.bounds.iter().any(|(test, bound)| {
            evaluate(&fill(bound, Syntax::Plain, |name| number(name).into()))
                .is_some_and(|bound| test(value - bound))
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn invariant(written: Value) -> Result<Invariant, OptionError> {
        Invariant::new("a", &serde_json::from_value(written).unwrap(), &["pay".into()])
    }

    #[test]
    fn a_bound_is_a_sum_of_products_with_counts() {
        let forbidden = |key: &str| {
            let written = json!({ "redis": "GET {{item}}", key: "-1 + 2 - 0.1 * {{pay.done}}" });
            [0.69, 0.7, 0.71]
                .map(|value| invariant(written.clone()).unwrap().forbids(value, |_| "3".into()))
        };
        assert_eq!(forbidden("below"), [true, false, false]);
        assert_eq!(forbidden("above"), [false, false, true]);
        assert_eq!(forbidden("differs-from"), [true, false, true]);
    }

    #[test]
    fn a_malformed_invariant_is_rejected_at_its_name() {
        for (written, remedy) in [
            (json!("SELECT id FROM a WHERE n > {{pay.done}}"), "id = {{item}}"),
            (json!("SELECT {{done}}"), "pay.done, pay.unknown, item"),
            (json!({ "mysql": "SELECT 1", "above": 1 }), "condition in the query"),
            (json!({ "redis": "GET {{item}}" }), "which values"),
            (json!({ "redis": "GET {{item}}", "over": 1 }), "besides it only"),
            (json!({ "redis": "GET a", "above": 1 }), "needs {{item}}"),
            (json!({ "redis": "GET {{item}}", "above": "2 * (1 + 1)" }), "a bound has"),
            (json!({ "redis": "GET {{item}}", "above": "NaN" }), "a bound has"),
        ] {
            let error = invariant(written).err().unwrap();
            assert!(error.path == "never.a" && error.message.contains(remedy), "{error:?}");
        }
    }
}
