//! The entries of `never`: states of the application's data that must not occur.
//!
//! An entry is either a SQL query that must return no rows, or a Redis command whose value must
//! stay within bounds. Both may use the numbers of requests for an item, as in `{{withdraw.done}}`.
//! This module validates the entries and evaluates bounds; the controller runs the queries.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::application::template::{Syntax, fill, variables};
use strategies::strategy::OptionError;

use super::json_path::as_text;
use super::request::ITEM;
use super::settings::Written;
use super::statements::Statement;
use crate::range::invalid;

/// Numbers that differ by no more than this are equal, because decimal fractions are not exact in
/// binary.
const TOLERANCE: f64 = 1e-6;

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
    /// The entry's key in the scenario.
    pub name: String,
    /// SQL that returns the forbidden rows, or a Redis command that returns the bounded value.
    pub query: Statement,
    /// Empty for SQL.
    bounds: Vec<Bound>,
}

/// A limit on a value in Redis.
#[derive(Clone)]
struct Bound {
    forbidden: Forbidden,
    /// A sum of products with variables, such as `500 - 100 * {{withdraw.done}}`.
    expression: String,
}

/// Which values a bound forbids.
#[derive(Clone, Copy)]
enum Forbidden {
    Below,
    Above,
    Different,
}

impl Bound {
    /// Removes the keys that state bounds from `entry`, and returns those bounds.
    fn take_all(entry: &mut BTreeMap<String, Value>) -> Vec<Self> {
        let mut bounds = Vec::new();
        for (key, forbidden) in [
            ("below", Forbidden::Below),
            ("above", Forbidden::Above),
            ("differs-from", Forbidden::Different),
        ] {
            if let Some(expression) = entry.remove(key) {
                bounds.push(Self { forbidden, expression: as_text(&expression) });
            }
        }
        bounds
    }

    /// The value of the expression, given the `number` of each variable; `None` if it is malformed.
    fn limit(&self, number: impl Fn(&str) -> String) -> Option<f64> {
        evaluate(&fill(&self.expression, Syntax::Plain, |name| number(name).into()))
    }

    fn is_well_formed(&self) -> bool {
        self.limit(|_| "1".into()).is_some()
    }

    fn forbids(&self, value: f64, number: impl Fn(&str) -> String) -> bool {
        let Some(limit) = self.limit(number) else { return false };
        let excess = value - limit;
        match self.forbidden {
            Forbidden::Below => excess < -TOLERANCE,
            Forbidden::Above => excess > TOLERANCE,
            Forbidden::Different => excess.abs() > TOLERANCE,
        }
    }
}

/// The two variables that count an item's requests of the call `name`: first those that were done,
/// then those with an unknown outcome.
pub fn count_variables(name: &str) -> [String; 2] {
    ["done", "unknown"].map(|outcome| format!("{name}.{outcome}"))
}

/// Evaluates a sum of products, such as `500 - 100 * 3`. Returns `None` for any other text.
fn evaluate(expression: &str) -> Option<f64> {
    let number = |text: &str| text.trim().parse::<f64>().ok().filter(|number| number.is_finite());
    let product = |term: &str| term.split('*').map(number).product::<Option<f64>>();

    // Rewrite `a - b` as `a + -1 * b`. A leading minus then leaves a leading plus.
    let sum = expression.trim().replace('-', "+-1*");
    let sum = sum.strip_prefix('+').unwrap_or(&sum);
    sum.split('+').map(product).sum()
}

impl Invariant {
    /// Validates the entry `name` of `never`, which may count the calls in `call_names`.
    pub(crate) fn new(
        name: &str,
        written: &WrittenInvariant,
        call_names: &[String],
    ) -> Result<Self, OptionError> {
        let path = format!("never.{name}");

        // In a map, the bounds stand beside the backend and its command.
        let (query, bounds) = match written.clone() {
            WrittenInvariant::Sql(text) => (Written::Sql(text), Vec::new()),
            WrittenInvariant::On(mut entry) => {
                let bounds = Bound::take_all(&mut entry);
                if entry.len() > 1 {
                    return invalid(
                        &path,
                        "write one backend, and besides it only `below`, `above` or `differs-from`",
                    );
                }
                let command = entry.into_iter().map(|(backend, text)| (backend, as_text(&text)));
                (Written::On(command.collect()), bounds)
            }
        };

        // The entry as JSON has the variables of both the query and the bounds.
        let whole_entry = serde_json::to_string(written).unwrap_or_default();
        let counts: Vec<_> = call_names.iter().flat_map(|name| count_variables(name)).collect();
        let allowed: Vec<_> = counts.iter().map(String::as_str).chain([ITEM]).collect();
        if let Some(name) = variables(&whole_entry).find(|name| !allowed.contains(name)) {
            let known = allowed.join(", ");
            return invalid(
                &path,
                format!("`{name}` is not a variable of an invariant; use one of {known}"),
            );
        }

        let query = Statement::new("never", &query, Some(&allowed))
            .or_else(|error| invalid(&path, error.message))?;
        let invariant = Self { name: name.to_owned(), query, bounds };
        match invariant.problem() {
            Some(problem) => invalid(&path, problem),
            None => Ok(invariant),
        }
    }

    /// Says why the query and the bounds do not fit together, if they do not.
    fn problem(&self) -> Option<&'static str> {
        if self.query.is_sql() { self.sql_problem() } else { self.redis_problem() }
    }

    fn sql_problem(&self) -> Option<&'static str> {
        if self.has_bounds() {
            Some("only a Redis command takes bounds; put the condition in the query")
        } else if self.uses_counts() && !self.is_per_item() {
            Some("a query with counts runs for each item; add a condition such as id = {{item}}")
        } else {
            None
        }
    }

    fn redis_problem(&self) -> Option<&'static str> {
        if !self.has_bounds() {
            Some("say which values are forbidden, with `below`, `above` or `differs-from`")
        } else if !self.is_per_item() {
            Some("a Redis command runs for each item, and needs {{item}}")
        } else if !self.bounds.iter().all(Bound::is_well_formed) {
            Some("a bound has numbers, counts, +, - and *, as in 500 - 100 * {{withdraw.done}}")
        } else {
            None
        }
    }

    /// The variables in the bounds and the query.
    pub fn variables(&self) -> impl Iterator<Item = &str> {
        let in_bounds = self.bounds.iter().flat_map(|bound| variables(&bound.expression));
        in_bounds.chain(variables(&self.query.text))
    }

    /// Whether the invariant depends on the numbers of requests.
    pub fn uses_counts(&self) -> bool {
        self.variables().any(|name| name != ITEM)
    }

    /// Whether the query runs once for each item.
    pub fn is_per_item(&self) -> bool {
        self.query.uses(ITEM)
    }

    /// Whether the invariant bounds a value in Redis, rather than forbidding rows.
    pub const fn has_bounds(&self) -> bool {
        !self.bounds.is_empty()
    }

    /// Whether `value` violates a bound, given the `number` of each variable.
    pub fn forbids(&self, value: f64, number: impl Fn(&str) -> String) -> bool {
        self.bounds.iter().any(|bound| bound.forbids(value, &number))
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
