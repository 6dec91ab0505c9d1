//! `stop-on`: the rules that end a load early, and fail the run.

use serde_json::{Value, json};

use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Placed;
use crate::scenario::syntax::values::scalar;
use crate::scenario::syntax::yaml::{Node, Shape};

pub(crate) const KEY: &str = "stop-on";

/// The schema of the value: one rule, or a list.
pub(crate) fn schema() -> Value {
    let rule = json!({ "type": "string" });
    json!({ "anyOf": [rule, { "type": "array", "items": rule }] })
}

/// The text of each rule in `node`. Planning parses them, as it does gates.
pub(super) fn read(node: &Node, errors: &mut Vec<ValidationError>) -> Vec<Placed<String>> {
    let items = match &node.shape {
        Shape::List(items) => items.as_slice(),
        _ => std::slice::from_ref(node),
    };
    let rules = items.iter().filter_map(|item| {
        let rule = scalar(KEY, "one rule", item, errors)?;
        Some(Placed { value: rule.text.clone(), place: item.place })
    });
    rules.collect()
}
