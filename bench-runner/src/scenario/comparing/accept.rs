//! `accept`: the findings that do not fail an audit.

use itertools::Itertools as _;
use results::audit::advice::cause::Cause;
use results::audit::catalogue::all_properties;
use results::audit::impact::Consequence;
use results::audit::policy::Acceptance;
use serde_json::{Value, json};

use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::value_schema::mapping;
use crate::scenario::syntax::values::{choice, scalar};
use crate::scenario::syntax::yaml::{Node, Shape};

pub(super) const KEY: &str = "accept";

/// The schema of one item.
pub(crate) fn schema() -> Value {
    let ids = json!({ "enum": ids() });
    let text = json!({ "type": "string" });
    let up_to = json!({ "enum": Consequence::ALL.map(Consequence::name) });
    let cause = json!({ "enum": cause_ids() });
    let long = json!({ "property": ids, "reason": text, "cause": cause, "up-to": up_to, "strategy": text });
    let short = json!({ "type": "object", "propertyNames": ids, "additionalProperties": text });
    json!({ "anyOf": [mapping(&long, &["property", "reason"]), short] })
}

fn ids() -> Vec<&'static str> {
    all_properties().map(|property| property.id).collect_vec()
}

fn cause_ids() -> Vec<&'static str> {
    Cause::ALL.iter().map(|cause| cause.id()).collect_vec()
}

/// Reads a list whose items are `PROPERTY: REASON`, or have the keys of an [`Acceptance`].
pub(super) fn read(list: &Node, errors: &mut Vec<ValidationError>) -> Vec<Acceptance> {
    let Shape::List(items) = &list.shape else { return Vec::new() };
    let mut accepted = Vec::new();
    for item in items {
        match &item.shape {
            Shape::Map(pairs)
                if ["property", "reason"].iter().all(|key| item.get(key).is_none()) =>
            {
                let short = pairs
                    .iter()
                    .map(|pair| acceptance_of(&pair.key, pair.place, Some(&pair.value), errors));
                accepted.extend(short.flatten());
            }
            Shape::Map(_) => accepted.extend(read_long_form(item, errors)),
            _ => errors.push(no_reason(item.place)),
        }
    }
    accepted
}

fn read_long_form(item: &Node, errors: &mut Vec<ValidationError>) -> Option<Acceptance> {
    let mut fields = Fields::open(item, KEY, errors)?;
    let property = fields.need("property", || {
        ValidationError::at(item.place, "an accepted finding needs a `property`")
            .remedy("add its id, as in `property: lease.ends`")
    });
    let reason = fields.take("reason");
    let cause = fields.take("cause").and_then(|node| read_cause(node, errors));
    let limits = Consequence::ALL.map(|limit| (limit.name(), limit));
    let up_to = fields.take("up-to").and_then(|node| choice("up-to", &limits, node, errors));
    let strategy =
        fields.take("strategy").and_then(|node| scalar("strategy", "a string", node, errors));
    fields.finish(errors);

    let id = scalar("property", "a string", property?, errors)?;
    let acceptance = acceptance_of(&id.text, property?.place, reason, errors)?;
    let strategy = strategy.map(|name| name.text.clone());
    Some(Acceptance { cause, up_to, strategy, ..acceptance })
}

fn read_cause(node: &Node, errors: &mut Vec<ValidationError>) -> Option<String> {
    let id = &scalar("cause", "a string", node, errors)?.text;
    let known = cause_ids();
    if !known.contains(&id.as_str()) {
        let error = ValidationError::at(node.place, format!("unknown cause `{id}`"));
        errors.push(error.suggest(id, &known));
    }
    Some(id.clone())
}

/// Accepts every finding in the property `id`, which is written at `place`.
fn acceptance_of(
    id: &str,
    place: Place,
    reason: Option<&Node>,
    errors: &mut Vec<ValidationError>,
) -> Option<Acceptance> {
    if !ids().contains(&id) {
        errors.push(
            ValidationError::at(place, format!("unknown property `{id}`")).suggest(id, &ids()),
        );
    }

    let reason = match reason.filter(|node| !node.is_empty()).map(|node| &node.shape) {
        Some(Shape::Scalar(reason)) if !reason.text.trim().is_empty() => {
            reason.text.trim().to_owned()
        }
        _ => {
            errors.push(no_reason(place));
            return None;
        }
    };
    Some(Acceptance { property: id.to_owned(), reason, cause: None, up_to: None, strategy: None })
}

fn no_reason(place: Place) -> ValidationError {
    ValidationError::at(place, "an accepted finding needs a reason")
        .remedy("say why, as in `lease.ends: the library adds a margin of 1s`")
}
