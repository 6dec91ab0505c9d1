//! JSON Schema (draft-07) of scenarios, for editors: made from the reference table and from the
//! catalogues.

use serde_json::{Map, Value, json};
use servers::backends::catalog;
use strategies::probe::Point;
use strategies::strategy::BackendKind;
use trials::faults::FAULTS;
use trials::faults::fault::{AUTO, Entry, Takes};
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::scenario::backends::homes::{self, HOMES};
use crate::scenario::comparing::{accept, stop_on};
use crate::scenario::faults::{NONE, REST};
use crate::scenario::syntax::reference::{Form, keys};
use crate::scenario::syntax::value_schema::{load_blocks, mapping};

/// The JSON Schema of a scenario file.
pub(crate) fn schema() -> Value {
    let mut definitions = Map::new();
    let mut properties = Map::new();
    let mut required = Vec::new();
    for key in keys() {
        let mut schema = key.form.schema();
        if key.path == stop_on::KEY {
            schema = stop_on::schema();
        }
        if let Form::Axis(axis) = key.form {
            schema["items"] = items(axis, &mut definitions);
        }
        schema["description"] = key.meaning.into();

        let Some((block, name)) = key.path.split_once('.') else {
            if key.default.is_empty() && key.form != Form::Block {
                required.push(key.path);
            }
            if key.form == Form::Block {
                schema["properties"] = json!({});
                schema["additionalProperties"] = false.into();
            }
            properties.insert(key.path.to_owned(), schema);
            continue;
        };
        if let Some(block) = properties.get_mut(block) {
            block["properties"][name] = schema;
        }
    }

    // `json!` would copy the large parts, and every run builds this schema.
    let mut schema = json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "lockbench scenario",
        "type": "object",
        "properties": null,
        "required": required,
        "additionalProperties": false,
    });
    schema["properties"] = properties.into();
    schema["definitions"] = definitions.into();
    schema
}

/// The schema of one item of an axis: a name, or a name with its option block.
fn items(axis: &str, definitions: &mut Map<String, Value>) -> Value {
    if axis == "properties" {
        return accept::schema();
    }

    let blocks = option_blocks(axis);
    let names: Vec<&String> = blocks.iter().map(|(name, _)| name).collect();
    let mut forms = vec![json!({ "enum": names })];

    let takes_lock_keys = matches!(axis, "strategies" | "workloads");
    for (name, block) in blocks {
        let Some(block) = block else { continue };
        let mut block = embed(&name, block, takes_lock_keys, definitions);
        if axis == "strategies"
            && let Some(entry) = strategies::catalog::find(&name)
        {
            block["properties"][homes::KEY] = backend_option(entry);
        }
        let mut form = mapping(&Value::Null, &[&name]);
        form["properties"][name] = block;
        forms.push(form);
    }

    if axis == "faults" {
        // A nested list of concurrent faults.
        forms.push(json!({ "type": "array", "items": { "anyOf": forms.clone() } }));
    }
    Value::from_iter([("anyOf", forms)])
}

/// The name of each value of `axis`, with the schema of its options if it has any.
fn option_blocks(axis: &str) -> Vec<(String, Option<Value>)> {
    match axis {
        "strategies" => strategies::catalog::all()
            .map(|entry| (entry.name.to_owned(), Some((entry.schema)())))
            .collect(),
        "workloads" => workloads::catalog::all()
            .map(|entry| (entry.name.to_owned(), Some((entry.schema)())))
            .collect(),
        "faults" => std::iter::once((NONE.to_owned(), None))
            .chain(FAULTS.iter().map(|entry| (entry.name.to_owned(), Some(fault_block(entry)))))
            .collect(),
        "loads" => load_blocks()
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, block)| (name.clone(), Some(block.clone())))
            .collect(),
        "locks" => strategies::catalog::all().map(|it| (it.name.to_owned(), None)).collect(),
        "callers" => Caller::ALL.into_iter().map(|it| (it.name().to_owned(), None)).collect(),
        _ => Guard::ALL.map(|it| (it.name().to_owned(), None)).into(),
    }
}

/// The schema of the option `backend` of a strategy.
fn backend_option(entry: &strategies::strategy::Entry) -> Value {
    let homes = catalog::under_test().filter(|kind| {
        let quorum = *kind == BackendKind::RedisQuorum && entry.quorum_kind().is_some();
        entry.runs_on(*kind) || quorum || HOMES.contains(kind)
    });
    json!({ "enum": homes.map(BackendKind::name).collect::<Vec<_>>() })
}

/// The option block of a fault.
fn fault_block(entry: &Entry) -> Value {
    let time = Form::Length.schema();
    let mut properties = json!({ "at": time, "every": time });
    if entry.lasts.is_some() {
        properties["for"] = json!({ "anyOf": [time, { "enum": [REST, AUTO] }] });
    }
    if entry.points {
        properties["point"] = json!({ "enum": Point::ALL.map(Point::name) });
    }

    for option in entry.options {
        properties[option.name] = match option.takes {
            Takes::Word(words) => json!({ "enum": words }),
            Takes::Length => time.clone(),
            Takes::Text => json!({ "type": "string" }),
        };
    }
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

/// Prepares the option schema of the strategy, workload, load or fault `name` for embedding in the
/// scenario schema: moves its definitions to `definitions` and rewrites its references.
fn embed(
    name: &str,
    mut block: Value,
    takes_lock_keys: bool,
    definitions: &mut Map<String, Value>,
) -> Value {
    let Some(map) = block.as_object_mut() else { return json!({}) };
    map.shift_remove("$schema");
    map.shift_remove("title");

    // Entries may use the same name for different definitions, so each gets a prefix.
    for key in ["$defs", "definitions"] {
        let Some(Value::Object(own_definitions)) = map.shift_remove(key) else { continue };
        for (definition, mut value) in own_definitions {
            rewrite_refs(name, &mut value);
            definitions.insert(format!("{name}-{definition}"), value);
        }
    }

    if takes_lock_keys {
        let keys = keys().filter_map(|key| {
            let name = key.path.strip_prefix("lock.")?;
            let mut schema = key.form.schema();
            schema["description"] = key.meaning.into();
            Some((name.to_owned(), schema))
        });
        let properties = map.entry("properties").or_insert_with(|| json!({}));
        if let Some(properties) = properties.as_object_mut() {
            properties.extend(keys);
        }
    }

    rewrite_refs(name, &mut block);
    block
}

fn rewrite_refs(name: &str, value: &mut Value) {
    match value {
        Value::Object(map) => {
            for (key, value) in map {
                match value {
                    Value::String(target) if key == "$ref" => {
                        for root in ["#/$defs/", "#/definitions/"] {
                            if let Some(definition) = target.strip_prefix(root) {
                                *target = format!("#/definitions/{name}-{definition}");
                                break;
                            }
                        }
                    }
                    value => rewrite_refs(name, value),
                }
            }
        }
        Value::Array(values) => values.iter_mut().for_each(|value| rewrite_refs(name, value)),
        _ => {}
    }
}
